/** The files that `npm pack` puts into the package, and the links between them. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename, join, posix } from "node:path";
import { before, test } from "node:test";
import { REPO } from "../../harness/places";
import { run, workingTreeFiles } from "../../harness/install";

const read = (path: string) => readFileSync(join(REPO, path), "utf8");

let packed: string[] = [];
before(async () => {
  // npm 10 runs "prepare" in spite of --ignore-scripts, and its output must stay out of the JSON.
  const flags = ["--ignore-scripts", "--foreground-scripts=false"];
  const json = await run(REPO, "npm", "pack", "--dry-run", "--json", ...flags);
  const [{ files }] = JSON.parse(json) as [{ files: { path: string }[] }];
  packed = files.map(({ path }) => path);
});

/** The relative links and images of a page whose target is neither one of the files nor a folder of one. */
async function deadLinks(page: string, markdown: string, files: readonly string[]) {
  const { marked } = await import("marked");
  const html = marked.parse(markdown, { async: false });
  return [...html.matchAll(/<\w+ (?:[^>]* )?(?:href|src)="([^"]*)"/g)]
    .map(([, link = ""]) => link)
    .filter((link) => !/^([a-z][a-z\d+.-]*:|\/\/|#)/i.test(link))
    .filter((link) => {
      const path = decodeURIComponent(link.replace(/[?#].*/, ""));
      const target = posix.join(posix.dirname(page), path).replace(/\/$/, "");
      return target !== "." && !files.some((file) => file === target || file.startsWith(`${target}/`));
    });
}

test("the link check finds dead links of every syntax, and ignores code and URLs", async () => {
  const markdown = [
    "[page](b.md#top) [folder](../examples/) [here](#top) [url](https://example.org/x.md) `[code](code.md)`",
    '[inline](gone.md "title") ![image](../gone.svg) [reference][r] <img alt="x" src="gone.png">',
    "[r]: ../provider/src",
  ].join("\n\n");
  assert.deepEqual(await deadLinks("manual/a.md", markdown, ["manual/b.md", "examples/x/index.ts"]), [
    "gone.md",
    "../gone.svg",
    "../provider/src",
    "gone.png",
  ]);
});

test("every relative link in a packed Markdown file leads to a packed file", async () => {
  const dead: string[] = [];
  for (const page of packed.filter((path) => path.endsWith(".md")))
    for (const link of await deadLinks(page, read(page), packed)) dead.push(`${page}: ${link}`);
  assert.deepEqual(
    dead,
    [],
    `These links are dead in the installed package. Change them, or add their targets to "files" in package.json:\n${dead.join("\n")}`,
  );
});

test("the package has the code, the manual and the examples, and nothing else", async () => {
  const wanted = [
    /^(README\.md|CHANGELOG\.md|CONTRIBUTING\.md|SECURITY\.md|LICENSE|(lab|soak)\/README\.md)$/,
    /^(package\.json|schema\.json|pulumi-resource-pacemaker)$/,
    /^(bin|contrib|plugin|docs|examples)\//,
    /^bench\/(.*\.svg|(.*\/)?results\.json)$/,
  ];
  const tree = await workingTreeFiles();
  const compiled = tree
    .filter((path) => path.startsWith("provider/src/"))
    .map((path) => path.replace("provider/src/", "dist/"))
    .flatMap((path) => (path.endsWith(".ts") ? [path.replace(/ts$/, "js"), path.replace(/ts$/, "d.ts")] : [path]));
  const generated = tree
    .filter((path) => path.startsWith("provider/generated/"))
    .map((path) => path.replace("provider/", "dist/"));
  const copied = tree.filter((path) => wanted.some((one) => one.test(path)));
  assert.deepEqual(packed.toSorted(), [...compiled, ...generated, ...copied].sort());
});

test("no package.json depends on pulumi-pacemaker, for which npm would ask the registry", async () => {
  const manifests = (await workingTreeFiles()).filter((path) => basename(path) === "package.json");
  assert.ok(manifests.includes("examples/smtp-stack/package.json"));
  for (const path of manifests)
    for (const [field, value] of Object.entries(JSON.parse(read(path))))
      if (/dependencies$/i.test(field)) assert.ok(!("pulumi-pacemaker" in (value as object)), `${field} of ${path}`);
});
