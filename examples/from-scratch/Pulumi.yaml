name: from-scratch
description: From machines with only an operating system to Postfix behind a floating address, with fencing
runtime: nodejs
config:
  ip:
    type: string
    description: The address at which Postfix answers, such as 192.0.2.25
  cidrNetmask:
    type: integer
    description: The length of its network prefix, in bits
    default: 24
  withoutFencing:
    type: boolean
    description: Run without fencing. Only for a trial, because a lost node may go on serving
    default: false
  waitForFencing:
    type: boolean
    description: Take over only after a lost node is fenced. Two nodes with fencing need this
    default: false
  fastTakeover:
    type: boolean
    description: Use hot standby and short timeouts. A node that stalls for a second may then be fenced
    default: false
