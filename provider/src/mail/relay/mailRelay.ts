/**
 * The MailRelay component. It runs the plan on its inputs, which may be Outputs, and declares a Cluster, an SmtpStack,
 * and the files of OpenDKIM and Dovecot.
 */
import * as pulumi from "@pulumi/pulumi";
import { dkimService, dkimUnit } from "./model/dkim";
import type { FileContents, ServiceFiles, MachineInputs, RelayInputs } from "./model/inputs";
import { loginService, loginUnit } from "./model/logins";
import { submissionPorts, authorityFile } from "./model/parts";
import { Cluster, type ClusterArgs } from "../../machines/cluster/cluster";
import { ClusterProperties } from "../../resources/settings/clusterProperties";
import { assertContentSizes } from "../../resources/files/secretFiles";
import { SynchronizedFiles } from "../../resources/files/synchronizedFiles";
import type { DnsRecord, MailRelayArgs } from "./relayArgs";
import { parseRequires } from "../stack/requiredServices";
import { SmtpStack } from "../stack/smtpStack";
import { smtpPort } from "../stack/stackContext";
import { debian } from "../../common/distributions";
import { planMachines, planMail, type MachinePlan, type MailPlan, type Planned } from "./model/plan";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import type { PostfixArgs } from "../configuration/postfixConfiguration";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import { isOutputOrPromise } from "../../engine/sdk/secrets";

/** Neither plan is marked as a secret, although the tables and files of `mail` have secrets. */
interface RelayPlans {
  /** It is known in a preview even if a password or a certificate is not. */
  readonly machines: pulumi.Output<MachinePlan>;
  readonly mail: pulumi.Output<MailPlan>;
}

/** The inputs that the children get as they are. */
const passedOn: readonly string[] = [
  "allowFrom",
  "connection",
  "idPrefix",
  "maxDisruption",
  "nic",
  "openFirewall",
  "packages",
  "strandedMail",
  "trustOnFirstUse",
] satisfies (keyof MailRelayArgs)[];

/** A list with thousands of entries may have the same fault in each. */
const mostProblems = 10;

const outputOf = (input: unknown): pulumi.Output<unknown> => pulumi.output(input as object);

/** Returns a field of an input. It stays plain, and so keeps the secrets within it apart, if the input is plain. */
function fieldOf(input: unknown, name: string): unknown {
  const of = (value: unknown): unknown => (value as Record<string, unknown> | undefined)?.[name];
  return isOutputOrPromise(input) ? outputOf(input).apply(of) : of(input);
}

/** Returns the object with further fields, and keeps it plain if it is. */
const withFields = (input: unknown, fields: object): unknown =>
  isOutputOrPromise(input)
    ? outputOf(input).apply((value) => ({ ...(value as object), ...fields }))
    : { ...(input as object), ...fields };

/** @throws RunError if an input that decides which children the relay has is invalid. The Outputs fail for the others. */
function planRelay(name: string, args: MailRelayArgs): RelayPlans {
  if (typeof (args.idPrefix ?? "") !== "string")
    throw inputError(`${name}: idPrefix must be a text, and cannot be an Output.`);
  function unwrap<Plan>(planned: Planned<Plan>): Plan {
    if ("plan" in planned) return planned.plan;
    const more = planned.problems.length - mostProblems;
    const shown = [
      ...planned.problems.slice(0, mostProblems),
      ...(more > 0 ? [`${more} more inputs are invalid`] : []),
    ];
    throw inputError(shown.map((problem) => `${name}: ${problem}.`).join("\n"));
  }
  const resolve = <Values>(inputs: object): pulumi.Output<Values> =>
    pulumi.unsecret(pulumi.output(inputs)) as pulumi.Output<Values>;
  const own = Object.fromEntries(Object.entries(args).filter(([input]) => !passedOn.includes(input)));
  const mail = resolve<RelayInputs>(own).apply((inputs) => {
    const vanished = (["submission", "dkim"] as const).filter((input) => args[input] && !inputs[input]);
    const problems = vanished.map((input) => `${input} is an Output without a value: leave the input out instead`);
    return unwrap(problems.length > 0 ? { problems } : planMail(inputs));
  });
  const { nodes, address, toleratedPause } = args;
  const machines = resolve<MachineInputs>({ nodes, address, toleratedPause }).apply((inputs) =>
    unwrap(planMachines(inputs)),
  );
  return { machines, mail };
}

function connectionOf(name: string, args: MailRelayArgs, { machines }: RelayPlans): pulumi.Input<ConnectionArgs> {
  const given = args.connection ?? new pulumi.Config("pacemaker").getObject("connection");
  const hosts = pulumi
    .unsecret(pulumi.all([machines.hosts, outputOf(fieldOf(given, "hosts"))]))
    .apply(([own, other]) => {
      if (other === undefined || JSON.stringify(other) === JSON.stringify(own)) return own;
      const place = args.connection ? "connection.hosts" : "pacemaker:connection.hosts in the stack's configuration";
      throw inputError(`${name}: ${place} contradicts nodes: remove it.`);
    });
  return withFields(given, { hosts }) as pulumi.Input<ConnectionArgs>;
}

function packagesOf(args: MailRelayArgs, { mail }: RelayPlans): pulumi.Output<string[]> {
  const given = pulumi.output({ user: fieldOf(args.smarthost, "user"), more: args.packages });
  // In an update, the machines wait until all inputs have been checked.
  const checked = pulumi.runtime.isDryRun() ? undefined : mail;
  return pulumi
    .unsecret(pulumi.all([given, checked]))
    .apply(([{ user, more = [] }]) => [
      "postfix",
      ...(user === undefined ? [] : [debian.saslPackages.plain, debian.packages.authorities]),
      ...(args.submission ? [debian.packages.dovecot] : []),
      ...(args.dkim ? ["opendkim"] : []),
      ...more,
    ]);
}

function clusterInputs(name: string, args: MailRelayArgs, plans: RelayPlans): ClusterArgs {
  const { allowFrom, openFirewall, trustOnFirstUse, strandedMail } = args;
  const { cluster, nodes } = plans.machines;
  return {
    connection: connectionOf(name, args, plans),
    nodes,
    packages: packagesOf(args, plans),
    totem: cluster.totem,
    transport: cluster.transport,
    allowFrom,
    openFirewall,
    trustOnFirstUse,
    strandedMail,
  };
}

function postfixInputs({ postfix, smarthost, tls }: MailRelayArgs, { mail }: RelayPlans): PostfixArgs {
  // The result is a secret if the program's own part of it has one.
  const merged = (part: "main" | "master" | "maps"): pulumi.Output<unknown> =>
    pulumi.all([mail, pulumi.output(postfix?.[part])]).apply(([plan]) => plan[part]);
  const authority = fieldOf(smarthost, "ca");
  const content = outputOf(authority).apply((pem) => pem ?? "");
  return {
    main: merged("main"),
    master: merged("master"),
    maps: merged("maps"),
    files:
      authority === undefined
        ? postfix?.files
        : withFields(postfix?.files, { [authorityFile]: { content, mode: "0644" } }),
    tls:
      postfix?.tls === undefined
        ? tls
        : tls === undefined
          ? postfix.tls
          : pulumi.all([tls, postfix.tls]).apply(([own, other]) => own ?? other),
    trial: postfix?.trial,
    // The program's own come first, so that an error names them by their places in its list.
    expect: pulumi.all([mail, pulumi.output(postfix?.expect)]).apply(([plan, own = []]) => [...own, ...plan.expect]),
    accept: postfix?.accept,
    undoRemoved: true,
  } as PostfixArgs;
}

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
