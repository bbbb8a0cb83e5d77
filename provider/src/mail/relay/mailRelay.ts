/** The MailRelay component: it declares a Cluster, an SmtpStack, and the files of OpenDKIM and Dovecot. */
import * as pulumi from "@pulumi/pulumi";
import { dkimService, dkimUnit } from "./model/dkim";
import type { FileContents, ServiceFiles } from "./model/inputs";
import { loginService, loginUnit } from "./model/logins";
import { submissionPorts } from "./model/parts";
import { Cluster } from "../../machines/cluster/cluster";
import { ClusterProperties } from "../../resources/settings/clusterProperties";
import { assertContentSizes } from "../../resources/files/secretFiles";
import { SynchronizedFiles } from "../../resources/files/synchronizedFiles";
import type { DnsRecord, MailRelayArgs } from "./relayArgs";
import { clusterInputs, planRelay, postfixInputs } from "./relayInputs";
import { parseRequires } from "../stack/requiredServices";
import { SmtpStack } from "../stack/smtpStack";
import { smtpPort } from "../stack/stackContext";

const defaultIdPrefix = "smtp";

/**
 * A mail relay behind a floating address, on two or more machines that have only an operating system and sshd. It
 * installs the packages, forms a cluster without quorum and fencing, and runs Postfix on every node. The last node that
 * lives takes mail.
 *
 * It relays only for `relayFrom` and for users who have logged in. What leaves the program is undone on the nodes.
 *
 * @example
 * new MailRelay("mail", {
 *   nodes: ["192.0.2.11", "192.0.2.12"],
 *   address: "192.0.2.25/24",
 *   hostname: "mail.example.org",
 *   relayFrom: ["10.10.0.0/24"],
 *   smarthost: { host: "smtp.example.net", user: "corp", password },
 * });
 */
export class MailRelay extends pulumi.ComponentResource {
  /** The node that has the address, at the time of the last change or refresh. */
  readonly activeNode: pulumi.Output<string | undefined>;
  /** The address and port that accept mail, such as "192.0.2.25:25". */
  readonly endpoint: pulumi.Output<string>;
  /** The address record of `hostname`, and the record of each DKIM key, also of one that does not sign. */
  readonly dnsRecords: pulumi.Output<DnsRecord[]>;
  /** The cluster. Give its `connection` to further resources. */
  readonly cluster: Cluster;
  /** The cluster properties that follow from `toleratedPause`. */
  readonly properties: ClusterProperties;
  /** Postfix and its address. */
  readonly stack: SmtpStack;
  /** The files of OpenDKIM. Undefined unless `dkim` is set. */
  readonly dkimFiles: SynchronizedFiles | undefined;
  /** The files of Dovecot. Undefined unless `submission` is set. */
  readonly submissionFiles: SynchronizedFiles | undefined;

  constructor(name: string, args: MailRelayArgs, options?: pulumi.ComponentResourceOptions) {
    const requires = parseRequires(name, args.requires);
    assertContentSizes(name, args.postfix);
    const relay = planRelay(name, args);
    // The arguments are not passed on, because the state would then have the users' passwords.
    super("pacemaker:index:MailRelay", name, {}, options);
    const { idPrefix = defaultIdPrefix, maxDisruption, submission, dkim } = args;
    const { machines, mail } = relay;
    // A program that has declared these children itself keeps them.
    const formerly = (former: string): pulumi.ResourceOptions => ({
      parent: this,
      aliases: [{ name: former, parent: options?.parent ?? pulumi.rootStackResource }],
    });

    this.cluster = new Cluster(name, clusterInputs(name, args, relay), formerly(name));
    const { connection } = this.cluster;
    this.properties = new ClusterProperties(
      `${name}-timing`,
      { connection, resourceId: "fast-takeover", properties: machines.properties },
      idPrefix === defaultIdPrefix ? formerly("fast-takeover") : { parent: this },
    );

    const declareFiles = (unit: string, files: pulumi.Output<FileContents>, service: ServiceFiles): SynchronizedFiles =>
      new SynchronizedFiles(
        `${name}-${unit}`,
        {
          ...service,
          files,
          connection,
          resourceId: `${idPrefix}_${unit}_files`,
          service: `${idPrefix}_ip`,
          removeOnDelete: true,
          maxDisruption,
        },
        { parent: this },
      );
    this.submissionFiles = submission && declareFiles(loginUnit, pulumi.secret(mail.loginFiles), loginService());
    this.dkimFiles = dkim && declareFiles(dkimUnit, pulumi.secret(mail.dkimFiles), dkimService());

    this.stack = new SmtpStack(
      `${name}-smtp`,
      {
        connection,
        idPrefix,
        ip: machines.ip,
        cidrNetmask: machines.cidrNetmask,
        nic: args.nic,
        waitForQuorum: false,
        healthCheck: {
          interval: machines.healthCheck.interval,
          timeout: machines.healthCheck.timeout,
          failures: machines.healthCheck.failures,
        },
        gracePeriod: "10s",
        postfix: postfixInputs(args, relay),
        requires: [...requires, ...(submission ? [loginUnit] : []), ...(dkim ? [dkimUnit] : [])],
        listeningPorts: submission && [smtpPort, ...submissionPorts],
        strandedMail: args.strandedMail,
        maxDisruption,
      },
      { ...formerly(idPrefix), dependsOn: [this.submissionFiles ?? [], this.dkimFiles ?? []].flat() },
    );

    this.activeNode = this.stack.activeNode;
    this.endpoint = this.stack.endpoint;
    this.dnsRecords = mail.dnsRecords;
    const { activeNode, endpoint, dnsRecords } = this;
    this.registerOutputs({ activeNode, endpoint, dnsRecords });
  }
}
