/** Any text arrives as it is written, or is refused by the name of its input before anything is touched. */
import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { execOnNode, suites, type Lab } from "../../../lab";
import { descendants, parseXml } from "../../../provider/src/pacemaker/model/xml";
import { handlersOf, startRun } from "../../support/deployment";
import { installFenceAgentFor } from "../everyType/program";
import { cibText, freshFileCluster, onEveryNode, oneSuite, onNode } from "../../../harness/cluster";
import { cibCases, device, dummy, fileInputs, folder, otherInputs } from "./cases";
import { freeTextInputs } from "./freeText";

const seed = Number(process.env.PACEMAKER_TEST_SEED ?? 1);

const shuffled = (pieces: string[]) =>
  fc.shuffledSubarray(pieces, { minLength: pieces.length }).map((all) => all.join(""));
const nonAscii = ["ü", "語", "🐘"];
const mild = ["$HOME", "`id`", "|", "*", "!", "~", "%s"];
const harsh = ["&", "&amp;", "<", ">", '"', "'", " ", ";", "\\", "=", "$(id)", "#", "--"];

/** The texts of each round. Those with fewer special characters get past the inputs that have a syntax. */
const rounds = [
  shuffled([...nonAscii, ...mild]),
  shuffled([...nonAscii, ...mild, "&", "<", ">"]),
  fc.tuple(shuffled([...harsh, ...mild]), shuffled(nonAscii)).map((parts) => parts.join("")),
  shuffled([...nonAscii, ...harsh]),
];

function startRunOn(lab: Lab) {
  const deployment = startRun(
    async (_, address) => ({
      address,
      label: address,
      exec: (argv, { stdin, environment = {} } = {}) =>
        execOnNode(
          lab,
          lab.nodes.find((node) => node.address === address)!.name,
          ["env", "LC_ALL=C", ...Object.entries(environment).map((pair) => pair.join("=")), ...argv],
          { stdin, timeoutMs: 200_000 },
        ),
    }),
    async () => undefined,
  );
  deployment.pcsRunner.id = `text${process.pid}`;
}

test("every input that takes free text has a case", () => {
  const isCovered = (input: string) => input in cibCases || [fileInputs, ...otherInputs].some((one) => one.test(input));
  assert.deepEqual(
    freeTextInputs().filter((input) => !isCovered(input)),
    [],
  );
});

for (const suite of new Set(suites.map(oneSuite)))
  test(`texts with the seed ${seed} (${suite})`, async (t) => {
    const lab = await freshFileCluster(t, suite);
    await installFenceAgentFor(t, lab);
    await onEveryNode(lab, `mkdir -p ${folder}`);
    t.after(() => onEveryNode(lab, `rm -rf ${folder}`));
    const check = (type: string, resourceId: string, inputs: object) =>
      handlersOf(type).check({}, { connection: { hosts: lab.hosts }, resourceId, ...inputs });
    async function create(type: string, resourceId: string, declared: object) {
      const { inputs, failures } = await check(type, resourceId, declared);
      assert.deepEqual(failures, []);
      await handlersOf(type).create(inputs);
    }
    startRunOn(lab);

    await t.test("in files and commands", async () => {
      const text = `a${fc.sample(rounds.at(-1)!, { seed, numRuns: 1 })[0]}z`;
      const record = (name: string) => ["/bin/sh", "-c", `printf %s "$1" >${folder}/${name}`, "sh", text];
      const file = `${folder}/${text}/${text}`;
      await create("synchronizedFiles", "files", {
        folders: [`${folder}/${text}`],
        files: { [file]: { content: text } },
        check: record("check"),
        activate: record("activate"),
      });
      // To Postfix, "$(id)" is a variable, and an undefined one is refused.
      const variables = [...text.replaceAll("$$", "").matchAll(/\$[{(]?(\w+)/g)].map((match) => match[1]!);
      await create("postfixConfiguration", "postfix", {
        main: {
          ...Object.fromEntries(variables.map((name) => [name, ""])),
          mail_version: text,
          mail_release_date: { perNode: Object.fromEntries(lab.nodes.map(({ name }) => [name, text])) },
        },
        master: { "text/unix": `- n n - - pipe user=nobody argv=/bin/true ${text}` },
        maps: { texts: { content: `key ${text}\n` } },
        files: { text: { content: text } },
        trial: false,
      });
      const read = (...argv: string[]) => onNode(lab, "node-03", ...argv);
      for (const path of [file, `${folder}/check`, `${folder}/activate`, "/etc/postfix/text"])
        assert.equal(await read("cat", path), text);
      assert.equal(await read("postconf", "-h", "mail_version", "mail_release_date"), `${text}\n${text}\n`);
      assert.equal(await read("postmap", "-q", "key", "/etc/postfix/texts"), `${text}\n`);
      assert.ok((await read("postconf", "-M", "text/unix")).endsWith(` ${text}\n`));
    });

    const primitives = ["plain", ...rounds.flatMap((_, round) => [`cloned${round}`, `member${round}`])];
    await Promise.all([
      create("stonithDevice", "power", device),
      ...primitives.map((id) => create("primitive", id, dummy)),
    ]);

    await t.test("in the CIB", async () => {
      const problems: string[] = [];
      const stored = new Set<string>();
      for (const [round, texts] of rounds.entries()) {
        startRunOn(lab);
        const samples = fc.sample(texts, { seed: seed + round, numRuns: Object.keys(cibCases).length });
        const checked = await Promise.all(
          Object.entries(cibCases).map(async ([input, inputsWith], index) => {
            const [type = "", name = ""] = input.split(".");
            const [id, text] = [`t${round}_${index}`, samples[index]!];
            if (input === "alert.path")
              for (const node of lab.nodes)
                await onNode(lab, node.name, "install", "-D", "/bin/true", `${folder}/${text}`);
            const { inputs, failures } = await check(type, id, inputsWith(text, id, round));
            for (const { reason } of failures)
              if (!reason.includes(name)) problems.push(`${input} is refused without its name: ${reason}`);
            return failures.length === 0 ? [{ input, type, text, inputs }] : [];
          }),
        );
        const accepted = checked.flat();
        await Promise.all(
          accepted.map(({ input, type, text, inputs }) =>
            handlersOf(type)
              .create(inputs)
              .catch((error: Error) => problems.push(`${input} fails with ${text}: ${error.message}`)),
          ),
        );
        const values = [...descendants(parseXml(await cibText(lab)))].flatMap(({ attributes }) =>
          Object.values(attributes),
        );
        for (const { input, text } of accepted)
          if (values.some((value) => value.includes(text))) stored.add(input);
          else problems.push(`${input} does not have ${text}`);
        assert.deepEqual(problems, []);
      }
      const alwaysRefused = Object.keys(cibCases).filter((input) => !stored.has(input));
      assert.deepEqual(alwaysRefused, ["clusterProperties.properties", "primitive.utilization"]);
    });
  });
