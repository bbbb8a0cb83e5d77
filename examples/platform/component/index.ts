import * as pulumi from "@pulumi/pulumi";
// The program installs this package, so that it and the component use the same copy.
import * as pacemaker from "pulumi-pacemaker";

export interface MailRelayArgs {
  /** The floating address. */
  ip: pulumi.Input<string>;
  /** The length of its network prefix, in bits. Default 24. */
  cidrNetmask?: pulumi.Input<number>;
  /** The name with which Postfix greets. */
  hostname: pulumi.Input<string>;
  /** The most disruption that an update may cause. Default: no limit. */
  maxDisruption?: pacemaker.SmtpStackArgs["maxDisruption"];
}

/** A mail relay with the team's defaults, on the cluster that the stack's `pacemaker:connection` names. */
export class MailRelay extends pulumi.ComponentResource {
  /** The address and port that accept mail. */
  readonly endpoint: pulumi.Output<string>;

  constructor(name: string, args: MailRelayArgs, options?: pulumi.ComponentResourceOptions) {
    super("example:mail:MailRelay", name, {}, options);

    // The ids in the cluster begin with this name. A release that changes it must keep them with `idPrefix` and an alias.
    const smtp = new pacemaker.SmtpStack(
      name,
      {
        ip: args.ip,
        cidrNetmask: args.cidrNetmask ?? 24,
        maxDisruption: args.maxDisruption,
        standby: "hot",
        gracePeriod: "10s",
        // In hot standby, Postfix starts without the address, and knows it only from `proxy_interfaces`.
        postfix: { main: { myhostname: args.hostname, proxy_interfaces: args.ip } },
      },
      { parent: this },
    );

    this.endpoint = smtp.endpoint;
    this.registerOutputs({ endpoint: this.endpoint });
  }
}
