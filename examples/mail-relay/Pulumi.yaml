name: mail-relay
description: A company's mail relay on two machines that have only an operating system
runtime: nodejs
