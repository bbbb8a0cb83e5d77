/**
 * Writes docs/transport.md: the error for each fault of the first host, on a lab of three nodes. It prints what each
 * fault costs, for docs/measurements.md.
 *
 *     node scripts/start.mjs tests/cluster/transport/table.ts [LAB] [--quick]
 *
 * With --quick it plays only a part, prints what it found as JSON and writes nothing.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inNamespace, requireLab } from "../../../lab";
import { measure, type Row } from "./faults";

const file = join(__dirname, "../../../docs/transport.md");
const [begin, end] = ["<!-- table: begin -->", "<!-- table: end -->"];

function cell(text: string): string {
  return text.replace(/\s+/g, " ").replaceAll("|", "\\|");
}

function messages(rows: readonly Row[]): string {
  return [
    "| stage | the first host ... | the error |",
    "| --- | --- | --- |",
    ...rows.flatMap(({ stage, fault, alone }) =>
      alone
        ? `| ${stage} | ${fault} | ${alone.kind}: ${cell(alone.message)} |`
        : [],
    ),
  ].join("\n");
}

function times(rows: readonly Row[]): string {
  return [
    "| stage | the first host ... | the next host worked after | without another host, the error came after |",
    "| --- | --- | --- | --- |",
    ...rows.map(({ stage, fault, next, alone }) => {
      const failed = alone ? `${alone.seconds.toFixed(1)} s` : "";
      return `| ${stage} | ${fault} | ${next.seconds.toFixed(1)} s | ${failed} |`;
    }),
  ].join("\n");
}

async function main(): Promise<void> {
  const words = process.argv.slice(2);
  const quick = words.includes("--quick");
  const name = words.find((word) => !word.startsWith("--")) ?? "bookworm";
  const lab = requireLab(name);
  if (process.env.PACEMAKER_TRANSPORT_INSIDE === undefined) {
    const [program = "", ...args] = inNamespace(lab.namespace, [
      ...[process.execPath, ...process.execArgv, __filename, ...words],
    ]);
    const child = spawn(program, args, {
      env: { ...process.env, PACEMAKER_TRANSPORT_INSIDE: "1" },
      stdio: "inherit",
    });
    const [code] = (await once(child, "close")) as [number | null];
    process.exitCode = code ?? 1;
    return;
  }
  const { healthy, rows } = await measure(
    lab,
    (line) => console.error(line),
    quick,
  );
  if (quick) return console.log(JSON.stringify({ healthy, rows }));
  const text = readFileSync(file, "utf8");
  const [before = "", rest = ""] = text.split(begin);
  const [, after = ""] = rest.split(end);
  const heading =
    `On ${lab.nodes.length} nodes of Debian (${lab.suite}), Pacemaker ${lab.versions.pacemaker}. With a healthy first host the ` +
    `same work took ${healthy.toFixed(1)} s.`;
  console.log(`${heading}\n\n${times(rows)}`);
  writeFileSync(
    file,
    `${before}${begin}\n\n${messages(rows)}\n\n${end}${after}`,
  );
}

main().then(
  () => process.exit(),
  (error: Error) => {
    console.error(error.stack);
    process.exit(1);
  },
);
