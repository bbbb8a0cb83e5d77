name: mail-gateway
description: Postfix with OpenDKIM, amavis and Dovecot SASL behind a floating address
runtime: nodejs
config:
  ip:
    type: string
    description: The gateway's address, such as 192.0.2.25
  cidrNetmask:
    type: integer
    description: The length of the network's prefix, in bits
    default: 24
  standby:
    type: string
    description: Either cold or hot
    default: cold
  debian:
    type: integer
    description: The Debian release of the nodes, 12 or 13
    default: 12
  domain:
    type: string
    description: The mail domain, such as example.org. The gateway's name is mail.DOMAIN
  backend:
    type: string
    description: The server with the domain's mailboxes, such as [192.0.2.101]:25
  recipients:
    type: array
    items:
      type: string
    description: The addresses of the domain for which mail is accepted
  milterDefaultAction:
    type: string
    description: What happens to submitted mail while OpenDKIM is down, tempfail or accept
    default: tempfail
  certificate:
    type: string
    description: The TLS certificate and its chain, in PEM
  key:
    type: string
    secret: true
    description: The certificate's private key, in PEM
  dkimKey:
    type: string
    secret: true
    description: The private RSA key for DKIM signatures, in PEM
  users:
    type: string
    secret: true
    description: One line NAME:PASSWORD_HASH for each user who may submit mail
