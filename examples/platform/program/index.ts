import { MailRelay } from "@example/mail-relay";
import * as pulumi from "@pulumi/pulumi";

const config = new pulumi.Config();

const relay = new MailRelay("smtp", {
  ip: config.require("ip"),
  hostname: config.require("hostname"),
  // In production, an update may reload Postfix, but may not restart, move or stop it.
  maxDisruption: pulumi.getStack() === "production" ? "reload" : undefined,
});

export const endpoint = relay.endpoint;
