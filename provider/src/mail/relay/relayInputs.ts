/** Runs the plan of a MailRelay on its inputs, which may be Outputs, and decides which results are secret. */
import * as pulumi from "@pulumi/pulumi";
import { debian } from "../../common/distributions";
import type { MachineInputs, RelayInputs } from "./model/inputs";
import { authorityFile } from "./model/parts";
import { planMachines, planMail, type MachinePlan, type MailPlan, type Planned } from "./model/plan";
import type { ClusterArgs } from "../../machines/cluster/cluster";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import type { PostfixArgs } from "../configuration/postfixConfiguration";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import type { MailRelayArgs } from "./relayArgs";

/** Neither plan is marked as a secret, although the tables and files of `mail` have secrets. */
export interface RelayPlans {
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

const isEventual = (input: unknown): boolean => pulumi.Output.isInstance(input) || input instanceof Promise;

/** Returns a field of an input. It stays plain, and so keeps the secrets within it apart, if the input is plain. */
function fieldOf(input: unknown, name: string): unknown {
  const of = (value: unknown): unknown => (value as Record<string, unknown> | undefined)?.[name];
  return isEventual(input) ? outputOf(input).apply(of) : of(input);
}

/** Returns the object with further fields, and keeps it plain if it is. */
const withFields = (input: unknown, fields: object): unknown =>
  isEventual(input)
    ? outputOf(input).apply((value) => ({ ...(value as object), ...fields }))
    : { ...(input as object), ...fields };

/** @throws RunError if an input that decides which children the relay has is invalid. The Outputs fail for the others. */
export function planRelay(name: string, args: MailRelayArgs): RelayPlans {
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

export function clusterInputs(name: string, args: MailRelayArgs, plans: RelayPlans): ClusterArgs {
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

export function postfixInputs({ postfix, smarthost, tls }: MailRelayArgs, { mail }: RelayPlans): PostfixArgs {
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
