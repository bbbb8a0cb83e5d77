import { parseCib, type Cib } from "../model/cib";
import { metaOf } from "../model/inherited";
import { isFalse, isTrue, parsePlacement } from "../model/placement";
import { parseSimulated } from "../model/simulatedStatus";
import { parseSimulation } from "../model/simulatedActions";
import { supposeService, type SupposedService } from "../model/hypothetical";
import { read } from "../cluster/nodes/nodeSet";
import type { Observation } from "../cluster/cibReader";
import { optInRemedy } from "./causes/location";
import { formatDiagnostic, type Diagnostic } from "./diagnostic";
import { diagnoseNotStarted } from "./explain";
import type { Evidence } from "./causes/evidence";

/**
 * Asks Pacemaker whether it would start a service if it were declared now. The cluster is not touched.
 *
 * @returns why it would not, one sentence a line; empty where it would
 */
export async function whyNowhere(
  { member, status, cib }: Observation,
  service: SupposedService,
): Promise<string[]> {
  const { id } = service;
  const live = await read(member, ["/usr/sbin/cibadmin", "--query"]);
  const text = supposeService(live, service);
  const printed = await read(
    member,
    [
      ...["/usr/sbin/crm_simulate", "--xml-pipe", "--run"],
      ...["--show-scores", "--output-as=xml"],
    ],
    { stdin: text },
  );
  const evidence = {
    placement: parsePlacement(text),
    simulated: parseSimulated(printed),
    now: Date.now(),
  };
  const actions = parseSimulation(printed).filter(
    ({ resource, blocked }) => resource === id && !blocked,
  );
  const instances = evidence.simulated.instances.get(id) ?? [];
  const runs = actions.length
    ? actions.some(({ action }) => action !== "stop")
    : instances.some(({ nodes }) => nodes.length > 0);
  if (runs) return [];
  const causes = diagnoseNotStarted(status, parseCib(text), [id], evidence)
    .filter(({ code }) => code !== "stopped" && code !== "resource-state")
    .map((cause) => formatDiagnostic(withPatternRemedy(cause, cib)));
  const why = [...unmanaged(evidence, id), ...causes];
  return why.length > 0 ? why : [`crm_simulate says no more than that`];
}

/** Rewrites the opt-in remedy for a resource that does not exist yet: a constraint can only refer to it by a pattern. */
function withPatternRemedy(diagnostic: Diagnostic, { ids }: Cib): Diagnostic {
  const { code, subject, remedy } = diagnostic;
  return code === "opt-in-cluster" && remedy && !ids.has(subject)
    ? { ...diagnostic, remedy: optInRemedy(`'regexp%^${subject}$'`) }
    : diagnostic;
}

/** What is not in the cluster yet has no status of its own that says so. */
function unmanaged({ placement, now }: Evidence, id: string): string[] {
  for (const [name, keeps] of [
    ["is-managed", isFalse],
    ["maintenance", isTrue],
  ] as const) {
    const found = metaOf(placement, id, name, now);
    if (found && keeps(found.value))
      return [
        `${found.holder} says ${name}=${found.value}, so Pacemaker neither starts nor stops it`,
      ];
  }
  return [];
}
