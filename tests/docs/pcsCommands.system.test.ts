import assert from "node:assert/strict";
import { createRequire } from "node:module";
import test, { describe } from "node:test";
import type { CommandCase } from "../pacemaker/pcs/commandCases";
import type { CommandResult, Recorded } from "../pacemaker/pcs/versions";
import { read } from "./pages";

/** Returns the text below a heading of the second level. */
const sectionOf = (page: string, heading: string): string =>
  read(page).split(`\n## ${heading}\n`)[1]?.split("\n## ")[0] ?? "";

/** Returns the rows of the Markdown tables in a text, without the header rows. */
function tableRows(text: string): string[][] {
  return text
    .split("\n")
    .filter((line, index, lines) => {
      const isHead = /^\| -/.test(lines[index + 1] ?? "");
      return line.startsWith("| ") && !/^\| -/.test(line) && !isHead;
    })
    .map((line) =>
      line
        .slice(1, -1)
        .split("|")
        .map((cell) => cell.trim()),
    );
}

const spans = (text = ""): string[] => [...text.matchAll(/`([^`]+)`/g)].map(([, span]) => span!);

/** Wraps the command builders to record which of them tests/pacemaker/pcs/commandCases.ts calls. */
const load = createRequire(__filename);
const path = load.resolve("../../provider/src/pacemaker/pcs/commands");
const used = new Set<string>();
const builders = Object.entries(load(path) as Record<string, unknown>);
load.cache[path]!.exports = Object.fromEntries(
  builders.map(([name, value]) => [
    name,
    typeof value !== "function"
      ? value
      : (...given: unknown[]) => {
          used.add(name);
          return (value as (...given: unknown[]) => unknown)(...given);
        },
  ]),
);
const { commandCases, formOf } = load("../pacemaker/pcs/commandCases") as {
  commandCases: Readonly<Record<string, CommandCase>>;
  formOf: (command: readonly string[]) => string;
};
const { recordedCases, unusedCommands, recorded } = load("../pacemaker/pcs/versions") as {
  recordedCases: typeof commandCases;
  unusedCommands: typeof commandCases;
  recorded: () => Recorded;
};

describe("docs/internals/architecture.md", () => {
  const forms = Object.values(commandCases).flatMap(({ commands }) => commands.map(formOf));
  const commandsOf = (program: string): string[] =>
    [
      ...new Set(
        forms
          .filter((form) => form.startsWith(program))
          // The page leaves out XML, the flags of pcs, and the keywords between its values.
          .map((form) => form.replace(program === "pcs" ? /( (op|meta|rule|--\S+))+$/ : / <.*/, ""))
          .map((form) => (form === "pcs resource" ? "pcs resource meta" : form)),
      ),
    ].sort();

  test("lists the pcs commands of tests/pacemaker/pcs/commandCases.ts, and no others", () => {
    const listed = tableRows(sectionOf("docs/internals/architecture.md", "Changes that pcs makes")).flatMap(
      ([, cell]) => spans(cell),
    );
    assert.deepEqual([...new Set(listed)].sort(), commandsOf("pcs"));
  });

  test("lists the cibadmin commands of tests/pacemaker/pcs/commandCases.ts, and no others", () => {
    const listed = spans(sectionOf("docs/internals/architecture.md", "Changes that are written as XML"));
    assert.deepEqual(listed.filter((span) => span.startsWith("cibadmin")).sort(), commandsOf("cibadmin"));
  });

  test("covers every command builder", () => {
    // These functions do not build commands that change the configuration.
    const others = ["asResourceDeletion", "formatCommand", "summarizeCommand", "withSecrets"];
    // The commands for marks have no recording of older versions, and tests/pacemaker/pcs/README.md says so.
    others.push("writeClusterMarks", "removeClusterMarks", "writeMarkedProperty", "removeMarkedProperty");
    others.push("writeMarkedDefault", "removeMarkedDefault");
    others.push("writeNodeMark", "removeNodeMark", "writeTransientNodeMark", "removeTransientNodeMark");
    const missing = builders.filter(
      ([name, value]) => typeof value === "function" && !used.has(name) && !others.includes(name),
    );
    assert.deepEqual(
      missing.map(([name]) => name),
      [],
      "give tests/pacemaker/pcs/commandCases.ts a row that uses them, record it (tests/pacemaker/pcs/record.ts), and add it to the page",
    );
  });
});

describe("the recorded results of each pcs version", () => {
  const { versions, rows } = recorded();
  const all = Object.keys(versions).sort((one, other) => one.localeCompare(other, "en", { numeric: true }));
  const resultsOf = (row: string): (CommandResult & { command: string })[] =>
    rows[row]!.flatMap(({ command, results }) => results.map((one) => ({ ...one, command })));

  /** cibadmin does not depend on pcs, so one recording for each Pacemaker version is enough for its commands. */
  const coversAllVersions = (command: string, by: readonly string[]): boolean => {
    const pacemakers = new Set(by.map((pcs) => versions[pcs]));
    return command.startsWith("cibadmin")
      ? Object.values(versions).every((one) => pacemakers.has(one))
      : all.every((one) => by.includes(one));
  };

  test("cover every current command on every version", () => {
    for (const [what, { commands }] of Object.entries(recordedCases)) {
      assert.deepEqual(
        rows[what]?.map(({ command }) => command),
        commands.map((command) => command.join(" ")),
        `record "${what}" anew (tests/pacemaker/pcs/record.ts)`,
      );
      for (const { command, results } of rows[what] ?? []) {
        const by = results.flatMap((one) => one.by);
        assert.ok(coversAllVersions(command, by), `${command}: by ${by.join()} alone`);
      }
    }
    assert.deepEqual(Object.keys(rows).sort(), Object.keys(recordedCases).sort());
  });

  test("show that every version accepts every command that the provider uses", () => {
    for (const what of Object.keys(commandCases))
      for (const { command, code, by, messages } of resultsOf(what))
        assert.equal(code, 0, `${by.join()}: ${command}: ${messages.join(" ")}`);
  });

  test("show that each row's commands change the configuration on every version", () => {
    for (const what of Object.keys(commandCases)) {
      const recordedVersions = all.filter((version) => resultsOf(what).some(({ by }) => by.includes(version)));
      const changes = recordedVersions.map((version) =>
        resultsOf(what)
          .filter(({ by }) => by.includes(version))
          .flatMap((one) => one.changes),
      );
      // start.xml has none of the marks that this row removes.
      if (!["our marks go"].includes(what)) for (const one of changes) assert.notDeepEqual(one, [], what);
    }
  });

  const section = (heading: string): string => sectionOf("tests/pacemaker/pcs/README.md", heading);

  test("match the versions that tests/pacemaker/pcs/README.md lists", () => {
    assert.deepEqual(
      tableRows(section("Recorded versions")).map(([pcs, pacemaker]) => [pcs, pacemaker]),
      all.map((version) => [version, versions[version]!]),
    );
  });

  test("differ between versions for exactly the commands that tests/pacemaker/pcs/README.md lists", () => {
    const differing = Object.keys(commandCases).flatMap((what) =>
      commandCases[what]!.commands.filter((_, index) => {
        const { results } = rows[what]![index]!;
        const changeTexts = results.map(({ changes }) => changes.join("\n"));
        return new Set(changeTexts).size > 1;
      }),
    );
    assert.deepEqual(spans(section("What differs")).sort(), [...new Set(differing.map(formOf))].sort());
  });

  test("match the table in tests/pacemaker/pcs/README.md of unused commands and the versions that refuse them", () => {
    const by = (what: string, takes: boolean): string =>
      resultsOf(what)
        .filter(({ code }) => (code === 0) === takes)
        .flatMap((one) => one.by)
        .sort((one, other) => all.indexOf(one) - all.indexOf(other))
        .join(", ");
    assert.deepEqual(
      tableRows(section("Commands that are not used")).map(([words, refused]) => [...spans(words), refused]),
      Object.keys(unusedCommands).map((what) => [`pcs ${what}`, by(what, false)]),
    );
  });
});
