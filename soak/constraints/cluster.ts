/** What the soaks do and read on a lab for a program with constraints. */
import type { Lab } from "../../lab";
import { cib, onNode } from "../../harness/cluster/cluster";
import { all, one, parseXml } from "../../harness/cluster/xml";
import { brokenRules, servicesThatMustRun, type Instance } from "./allowed";
import type { Deployment } from "./evolve";
import { ticketNames } from "./generate";
import { relevantLines } from "./log";
import { constraintId, generatedId, primitivesOf } from "./program";

const logFile = "/var/log/pacemaker/pacemaker.log";

/** Returns a function that reads what each node has logged since this call. */
export async function watchLogs(lab: Lab): Promise<() => Promise<string[]>> {
  const sizes = await Promise.all(lab.nodes.map(({ name }) => onNode(lab, name, "stat", "-c%s", logFile)));
  const script = `tail -c "+$1" ${logFile} | grep -aE "$2" || true`;
  return () =>
    Promise.all(
      lab.nodes.map(({ name }, index) => {
        const args = [String(Number(sizes[index]) + 1), relevantLines];
        return onNode(lab, name, "/bin/sh", "-c", script, "sh", ...args);
      }),
    );
}

/** Grants these tickets and revokes the others. */
export async function setTickets(lab: Lab, granted: readonly string[]): Promise<void> {
  const commands = ticketNames.map(
    (name) => `crm_ticket --ticket ${name} --${granted.includes(name) ? "grant" : "revoke"} --force`,
  );
  await onNode(lab, lab.nodes[0]!.name, "/bin/sh", "-ec", commands.join("\n"));
}

/** Every active instance of the generated primitives. */
export async function runningInstances(lab: Lab): Promise<Instance[]> {
  const node = lab.nodes[0]!.name;
  const xml = await onNode(lab, node, "crm_mon", "--output-as=xml");
  return all(parseXml(xml), "resource").flatMap((resource) => {
    const { id = "", role } = resource.attributes;
    if (!generatedId.test(id)) return [];
    return all(resource, "node").map(({ attributes }) => ({
      id: id.replace(/:\d+$/, ""),
      node: attributes.name ?? "",
      isPromoted: role === "Promoted",
    }));
  });
}

/**
 * How a settled cluster differs from the program. It must have exactly the declared primitives and constraints, run
 * nothing that is forbidden, and run all that nothing holds back. So a removed constraint must have lost its effect.
 */
export async function differencesFrom(lab: Lab, { program, tickets }: Deployment): Promise<string[]> {
  const configuration = one(await cib(lab), "configuration");
  const present = [...one(configuration, "constraints").children, ...all(configuration, "primitive")]
    .map(({ attributes }) => attributes.id ?? "")
    .filter((id) => generatedId.test(id));
  const declared = [
    ...program.constraints.map((each) => constraintId(program, each)),
    ...primitivesOf(program).map(({ id }) => id),
  ];
  const running = await runningInstances(lab);
  const situation = { placed: running, running, tickets };
  return [
    ...present.filter((id) => !declared.includes(id)).map((id) => `${id} is in the CIB, but not in the program`),
    ...declared.filter((id) => !present.includes(id)).map((id) => `${id} is in the program, but not in the CIB`),
    ...running.flatMap(({ id, node, isPromoted }) =>
      brokenRules(program, { id, node, task: isPromoted ? "promote" : "start" }, situation).map(
        (reason) => `${id} runs on ${node}, but ${reason}`,
      ),
    ),
    ...servicesThatMustRun(program, tickets)
      .flatMap(({ primitives }) => primitives)
      .filter(({ id }) => !running.some((instance) => instance.id === id))
      .map(({ id }) => `${id} does not run, although nothing holds it back`),
  ];
}
