name: mail
description: The platform team's mail relay, in a staging and a production stack
runtime: nodejs
config:
  ip:
    type: string
    description: The address at which Postfix answers, such as 192.0.2.25
  hostname:
    type: string
    description: The name with which Postfix greets
