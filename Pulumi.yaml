name: smtp-stack
description: The program of the README and of the demo, a mail relay on two machines
runtime: nodejs
# Without this line Pulumi would run the "main" of package.json, which is the library.
main: index.ts
