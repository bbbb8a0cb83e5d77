/** Keeps what differs between distributions in distributions.json. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { REPO } from "../../../harness/places";
import { distributions } from "../../../provider/src/common/distributions";

const sources = join(REPO, "provider/src");

function textsIn(value: unknown): string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(textsIn) : [];
}

/** The table's paths, commands and packages, except for the names that are also ordinary words or programs. */
const known = textsIn(distributions).filter(
  (text) => /[/ -]/.test(text) && !["resource-agents", "apt-get"].includes(text),
);
const related = /\/etc\/(pki|ssl|sysconfig|default|os-release)\b|\/usr\/lib(exec|64)\b|sasl2|snakeoil\.|cyrus-sasl/g;
const packageTools = /\b(apt-get|apt-cache|dpkg(-query)?|dnf|yum|rpm) +(-|[a-z]+ -|install|update)|"dpkg-query"/g;

/** These files drive the package managers, which takes different code and not only different values. */
const drivers = ["machines/setup/inspect.sh", "machines/setup/install.sh", "node/pulumi_pacemaker/postfix/survey.py"];

const hasWhole = (code: string, text: string): boolean =>
  code.split(text).some((rest, index) => index > 0 && !/^\w/.test(rest));

function literalsIn(path: string, source: string): string[] {
  const code = source.replace(/^ *"""[^]*?"""|^ *\/\*[^]*?\*\/|^ *(#|\/\/).*/gm, "");
  const found = [...known.filter((text) => hasWhole(code, text)), ...(code.match(related) ?? [])];
  return drivers.includes(path)
    ? found.filter((text) => !text.endsWith(" install"))
    : [...found, ...(code.match(packageTools) ?? [])];
}

test("the search finds a path, a package and a command in code, and nothing in a comment", () => {
  for (const line of ['a = "/etc/pki/new"', "`Install libsasl2-modules`", 'echo "run yum install x"'])
    assert.notDeepEqual(literalsIn("a.ts", line), [], line);
  assert.deepEqual(literalsIn("a.py", '# /etc/pki\n  """ssl-cert"""\n/**\n * dnf install\n */'), []);
});

test("no source file has a path, a package or a command of one distribution", () => {
  const files = readdirSync(sources, { recursive: true, encoding: "utf8" }).filter(
    (path) => /\.(ts|py|sh)$/.test(path) && path !== "resources/primitive/agentOptions.ts",
  );
  assert.ok(drivers.every((path) => files.includes(path)));
  assert.deepEqual(
    files.flatMap((path) =>
      literalsIn(path, readFileSync(join(sources, path), "utf8")).map((text) => `${path}: ${text}`),
    ),
    [],
    "Take these from provider/src/node/pulumi_pacemaker/distributions.json, and add them there if they are new.",
  );
});
