import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "node:test";
import type { Lab } from "../../lab";
import { waysOut } from "../../harness/pulumiCli";
import { compile, goVersion } from "../../harness/pulumiCli/build";
import { misfit, sourcesToTry } from "../../harness/pulumiCli/choose";
import { offlineEnv, pathWith } from "../../harness/pulumiCli/offline";
import { parseDemo } from "../../scripts/demo/arguments";
import { stackOn } from "../../scripts/demo/stack";
import { cacheRoot, npxVersionDir } from "../../harness/places";
import { compareVersions, parseVersion, versionFits } from "../../harness/pulumiCli/version";

suite("which Pulumi CLI fits", () => {
  for (const version of ["v3.216.0", "3.259.0", "v3.300.1\n", "v3.259.0-alpha.1"]) {
    test(`${JSON.stringify(version)} fits`, () => assert.equal(versionFits(version), true));
  }
  for (const version of ["v3.215.9", "v2.300.0", "v4.0.0", "", "warning: a new version"]) {
    test(`${JSON.stringify(version)} does not`, () => assert.equal(versionFits(version), false));
  }

  test("versions compare as numbers, missing ones as zero", () => {
    assert.deepEqual(parseVersion("v3.10.2"), [3, 10, 2]);
    assert.ok(compareVersions([3, 10, 0], [3, 9, 9]) > 0);
    assert.equal(compareVersions([1, 26], [1, 26, 0]), 0);
    assert.deepEqual(goVersion("go1.25.11"), [1, 25, 11]);
  });
});

suite("the source of the CLI", () => {
  const good = { dir: "/opt/pulumi", version: "v3.250.0", languageHost: true };

  test("an installed CLI that fits wins", () => {
    assert.deepEqual(sourcesToTry(good, true), ["installed"]);
  });

  test("one that does not fit is passed over, with the reason", () => {
    const old = { ...good, version: "v3.100.0" };
    assert.deepEqual(sourcesToTry(old, true), ["cache"]);
    assert.equal(
      misfit(old),
      "pulumi v3.100.0 in /opt/pulumi does not fit: >= 3.216.0 (older ones ignore the inputs that a dynamic " +
        "resource's read returns) and < 4",
    );
  });

  test("one without its language host as well", () => {
    const alone = { ...good, languageHost: false };
    assert.deepEqual(sourcesToTry(alone, false), ["downloaded", "built"]);
    assert.equal(
      misfit(alone),
      "pulumi v3.250.0 in /opt/pulumi has no pulumi-language-nodejs beside it or in the PATH",
    );
  });

  test("nothing here: first the download, then the build", () => {
    assert.deepEqual(sourcesToTry(undefined, false), ["downloaded", "built"]);
    assert.deepEqual(sourcesToTry(undefined, true), ["cache"]);
  });

  test("when nothing works, the message lists every way out", () => {
    const text = waysOut("fetch failed", "there is no Go");
    assert.match(text, /install pulumi >= 3\.216\.0/);
    assert.match(text, /allow the download .*\(now: fetch failed\)/);
    assert.match(text, /install Go >= 1\.\d+.* \(now: there is no Go\)/);
  });
});

test("Go's temporary files lie beside what it builds, and are gone afterwards", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-go-"));
  const asItWas = process.env.GOTMPDIR;
  delete process.env.GOTMPDIR;
  t.after(() => {
    rmSync(folder, { recursive: true });
    if (asItWas !== undefined) process.env.GOTMPDIR = asItWas;
  });
  const go = join(folder, "go");
  const body = `touch "$GOTMPDIR/left" && dirname "$GOTMPDIR" >"${folder}/printed"`;
  writeFileSync(go, `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  const program = { name: "x", module: folder, package: ".", flags: [] };
  await compile(go, program, folder, () => undefined);
  assert.equal(readFileSync(join(folder, "printed"), "utf8"), `${folder}\n`);
  assert.deepEqual(readdirSync(folder).sort(), ["go", "printed"]);
});

suite("the CLI's places", () => {
  test("the cache follows PACEMAKER_CACHE, XDG_CACHE_HOME, HOME, in that order", () => {
    const all = { PACEMAKER_CACHE: "/c", XDG_CACHE_HOME: "/x", HOME: "/h" };
    assert.equal(cacheRoot(all), "/c");
    assert.equal(cacheRoot({ ...all, PACEMAKER_CACHE: "" }), "/x/pulumi-pacemaker");
    assert.equal(cacheRoot({ HOME: "/h" }), "/h/.cache/pulumi-pacemaker");
    assert.notEqual(cacheRoot({ HOME: "" }), ".cache/pulumi-pacemaker");
  });

  test("npx looks below PULUMI_HOME", () => {
    assert.equal(npxVersionDir("3.1.0", { HOME: "/h" }), "/h/.pulumi/versions/3.1.0");
    assert.equal(npxVersionDir("3.1.0", { PULUMI_HOME: "/p" }), "/p/versions/3.1.0");
  });

  test("an offline run keeps everything in its own folder", () => {
    const env = offlineEnv("/tmp/with space");
    assert.equal(env.PULUMI_BACKEND_URL, "file:///tmp/with%20space?metadata=skip");
    assert.equal(env.PULUMI_HOME, "/tmp/with space/.pulumi-home");
    assert.equal(env.PULUMI_CONFIG_PASSPHRASE, "");
    assert.equal(pathWith("/cli", "/usr/bin:/bin"), "/cli:/usr/bin:/bin");
    assert.equal(pathWith("/cli", ""), "/cli");
  });
});

test("an option of the demo that npm has consumed is not ignored silently", () => {
  assert.throws(() => parseDemo([], { npm_config_down: "true" }), /npm run demo -- --down/);
  assert.deepEqual(parseDemo([], {}), { verb: "tour" });
  assert.throws(() => parseDemo([], { npm_config_from_scratch: "true" }), /-- --from-scratch/);
  assert.deepEqual(parseDemo(["--from-scratch", "--suite", "trixie"], {}), {
    verb: "tour",
    suite: "trixie",
    fromScratch: true,
  });
});

test("the demo's stack uses no proxy for the connections between Pulumi's processes", () => {
  const asItWas = process.env.http_proxy;
  process.env.http_proxy = "http://127.0.0.1:9";
  try {
    const { env } = stackOn({ path: "/x/lab.json" } as Lab, "/bin");
    assert.equal(env.http_proxy, undefined);
    assert.equal(env.HOME, process.env.HOME);
  } finally {
    if (asItWas === undefined) delete process.env.http_proxy;
    else process.env.http_proxy = asItWas;
  }
});
