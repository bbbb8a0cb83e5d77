/**
 * Prints a table of what each fault of the first host costs, measured on a lab of three nodes.
 *
 *     node scripts/start.mjs tests/cluster/transport/table.ts [LAB] [--quick]
 *
 * With --quick it plays only a part, and prints what it found as JSON.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { describeMachine, thisMachine } from "../../../harness/figures/machine";
import { table } from "../../../harness/figures/table";
import { inNamespace, requireLab } from "../../../lab";
import { measure, type Row } from "./faults";

const head = ["stage", "the first host ...", "next host", "error"];

function cellsOf({ stage, fault, next, alone }: Row): string[] {
  return [stage, fault, `${next.seconds.toFixed(1)} s`, alone ? `${alone.seconds.toFixed(1)} s` : ""];
}

async function main(): Promise<void> {
  const words = process.argv.slice(2);
  const quick = words.includes("--quick");
  const name = words.find((word) => !word.startsWith("--")) ?? "bookworm";
  const lab = requireLab(name);
  if (process.env.PACEMAKER_TRANSPORT_INSIDE === undefined) {
    const [program = "", ...args] = inNamespace(lab.namespace, [
      process.execPath,
      ...process.execArgv,
      __filename,
      ...words,
    ]);
    const child = spawn(program, args, { env: { ...process.env, PACEMAKER_TRANSPORT_INSIDE: "1" }, stdio: "inherit" });
    const [code] = (await once(child, "close")) as [number | null];
    process.exitCode = code ?? 1;
    return;
  }
  const { healthy, rows } = await measure(lab, (line) => console.error(line), quick);
  if (quick) return console.log(JSON.stringify({ healthy, rows }));
  const machine = describeMachine(thisMachine(lab.suite, lab.versions));
  const heading = `On ${machine}.\nWith a healthy first host the same work took ${healthy.toFixed(1)} s.`;
  console.log(`${heading}\n\n${table(head, rows.map(cellsOf))}`);
}

main().then(
  () => process.exit(),
  (error: Error) => {
    console.error(error.stack);
    process.exit(1);
  },
);
