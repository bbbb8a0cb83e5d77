name: replicated-mail
description: Two mail servers that fence by watchdog and replicate their queue, so that a dead node loses no accepted mail
runtime: nodejs
config:
  ip:
    type: string
    description: The address at which Postfix answers, such as 192.0.2.25
  cidrNetmask:
    type: integer
    description: The length of its network prefix, in bits
    default: 24
  quorumDevice:
    type: string
    description: The address of a third machine, which only votes
  disk:
    type: string
    description: A blank disk that both nodes have at this path, such as /dev/vdb
