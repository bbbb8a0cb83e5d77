/** Tests the property that the handlers change neither the configuration nor the state of unrelated resources. */
import fc from "fast-check";
import type { Lab } from "../../lab";
import { cibText, onEveryNode } from "../../harness/cluster/cluster";
import { existingForms, runLifecycle, lifecycles, type Lifecycle } from "./lifecycle";
import { cibWithPieces, shapes, type Piece } from "../../harness/generated/shapes";
import { SimulatedCluster } from "./simulated";

export interface PropertyOptions {
  readonly seed: number;
  readonly rounds: number;
  /** The path of the case to replay, which fast-check prints with a failure. */
  readonly path?: string;
}

const cases = fc.record({
  pieces: fc
    .subarray(Object.entries(shapes), { minLength: 1, maxLength: 7 })
    .chain((chosen) => fc.tuple(...chosen.map(([name, shape]) => shape.map((piece) => ({ name, piece }))))),
  lifecycle: lifecycles,
});

export interface CaseReport {
  readonly pieces: string[];
  readonly lifecycle: Lifecycle;
  readonly wrong: string[];
  readonly refused: string[];
  readonly steps: string[];
}

const unit = "/etc/systemd/system/chaos-ours.service";

/** @throws Error with the seed and the path, when a case fails */
export async function properties(
  lab: Lab,
  { seed, rounds, path }: PropertyOptions,
  report: (report: CaseReport) => void,
): Promise<void> {
  await onEveryNode(lab, `printf '[Service]\\nExecStart=/bin/sleep infinity\\n' >${unit}; systemctl daemon-reload`);
  const empty = (await cibText(lab))
    .replace(/<status>[^]*<\/status>/, "<status/>")
    .replace(/ dc-uuid="[^"]*"/, ' dc-uuid="1"');
  const online = await onlineStatus(lab);
  const cluster = await SimulatedCluster.start(lab);
  try {
    const property = fc.asyncProperty(cases, async ({ pieces, lifecycle }) => {
      const all: Piece[] = [
        ...pieces.map(({ piece }) => piece),
        ...(lifecycle.existing === undefined ? [] : [existingForms[lifecycle.existing]]),
      ];
      await cluster.load(cibWithPieces(empty, all).replace("<status/>", online));
      const verdict = await cluster.verify();
      const outcome =
        verdict.trim() === ""
          ? await runLifecycle(cluster, lifecycle)
          : { wrong: [`the configuration is not valid: ${verdict}`], refused: [], steps: [] };
      report({ pieces: pieces.map(({ name }) => name), lifecycle, ...outcome });
      if (outcome.wrong.length > 0) throw new Error(outcome.wrong.join("\n"));
    });
    await fc.assert(property, {
      seed,
      numRuns: rounds,
      ...(path === undefined ? {} : { path }),
      // Each case takes seconds, so a failure is not shrunk.
      endOnFailure: true,
    });
  } finally {
    await cluster.stop();
    await onEveryNode(lab, `rm -f ${unit}; systemctl daemon-reload`);
  }
}

/** Returns the CIB's status section without the resources' history. */
async function onlineStatus(lab: Lab): Promise<string> {
  const text = await cibText(lab);
  const status = /<status>[^]*<\/status>/.exec(text)?.[0] ?? "<status/>";
  return status.replace(/<lrm_resources>[^]*?<\/lrm_resources>/g, "<lrm_resources/>");
}
