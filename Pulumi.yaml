name: smtp-stack
description: Postfix behind a floating address on two machines, which become a Pacemaker cluster
runtime: nodejs
# Without this line Pulumi would run the "main" of package.json, which is the library.
main: index.ts
# The machines are reached by pacemaker:connection, an object: see docs/getting-started/first-use.md.
config:
  ip:
    type: string
    description: The address at which Postfix answers, such as 192.0.2.25
  cidrNetmask:
    type: integer
    description: The length of its network prefix, in bits
    default: 24
