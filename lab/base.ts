/** The root filesystem that all nodes of a suite share, built once and cached. */

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

import { unescaped } from "./containers";
import { capture, run } from "./command";
import { withLock } from "./lock";
import { basesDir } from "./paths";
import type { Suite } from "./plan";
import { withProgress } from "./progress";
import { clusterRecipe, hookOption, type Recipe } from "./recipes";

/** The timeout of a build. An hour is enough for a slow mirror, and for the kernel on a slow machine. */
const buildMs = 60 * 60_000;

/** The cache key of a base image. It covers the recipe, but not the versions of the packages. */
export function recipeHash(suite: Suite, recipe = clusterRecipe): string {
  const { packages, hooks } = recipe;
  const hash = createHash("sha256").update(JSON.stringify([suite, packages]));
  for (const { script, args = [] } of hooks) hash.update(readFileSync(script)).update(args.join(" "));
  return hash.digest("hex").slice(0, 12);
}

/** The name of a base without its hash. */
const baseName = (suite: Suite, { prefix }: Recipe): string => `${prefix}${suite}`;

/** The path of a suite's base image, which may not be built yet. */
export function basePath(suite: Suite, recipe = clusterRecipe): string {
  const name = `${baseName(suite, recipe)}-${recipeHash(suite, recipe)}`;
  return join(basesDir(), name);
}

/** Returns the base of a suite, from the cache or freshly built. */
export async function ensureBase(
  suite: Suite,
  log: (line: string) => void,
  signal?: AbortSignal,
  recipe = clusterRecipe,
): Promise<string> {
  const base = basePath(suite, recipe);
  if (existsSync(base)) return base;
  const name = baseName(suite, recipe);
  const make = async () => {
    if (!existsSync(base)) {
      removeLeftovers(name);
      log(`building the base of ${name}, which takes ${recipe.duration ?? "a minute"} and is cached`);
      await build(suite, recipe, log, signal);
    }
    return base;
  };
  return withLock(`_base-${name}`, make, { log, timeoutMs: buildMs, signal });
}

/** Builds in a temporary folder and renames it at the end, so that the cache never has a partial image. */
async function build(suite: Suite, recipe: Recipe, log: (line: string) => void, signal?: AbortSignal): Promise<void> {
  mkdirSync(basesDir(), { recursive: true, mode: 0o755 });
  const name = baseName(suite, recipe);
  const dir = mkdtempSync(join(basesDir(), temporaryPrefix(name)));
  try {
    const argv = [
      // With its own mount and PID namespaces, an interrupted build leaves only files behind.
      "unshare",
      "--mount",
      "--propagation",
      "private",
      "--pid",
      "--fork",
      "--kill-child",
      "--mount-proc",
      "mmdebstrap",
      "--mode=root",
      `--variant=${recipe.variant ?? "important"}`,
      "--format=directory",
      `--include=${recipe.packages.join(",")}`,
      // The signed index of testing expires after a week, and a caching mirror may keep it for longer.
      ...(suite === "testing" ? [`--aptopt=Acquire::Min-ValidTime "${365 * 24 * 3600}"`] : []),
      ...recipe.hooks.map(hookOption),
      ...proxyOptions((await capture(["apt-config", "dump"])).stdout),
      suite,
      join(dir, "root"),
      ...(await debianMirror()),
    ];
    await withProgress(`the base of ${name}`, log, (onLine) =>
      // unshare blocks SIGTERM while it waits. Killing it kills all processes in its namespace.
      run(argv, { signal, killSignal: "SIGKILL", timeoutMs: buildMs, onLine }),
    );
    renameSync(join(dir, "root"), basePath(suite, recipe));
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

function temporaryPrefix(base: string): string {
  return `.building-${base}-`;
}

/** Removes interrupted builds, and the base images of older recipes that no lab has mounted. */
function removeLeftovers(base: string): void {
  if (!existsSync(basesDir())) return;
  const mounts = unescaped(readFileSync("/proc/self/mountinfo", "utf8"));
  for (const name of readdirSync(basesDir())) {
    const path = join(basesDir(), name);
    const ours = name.startsWith(temporaryPrefix(base)) || name.startsWith(`${base}-`);
    if (ours && !mounts.includes(path)) {
      rmSync(path, { recursive: true, force: true });
    }
  }
}

/**
 * mmdebstrap's apt does not read this machine's configuration: the proxy in it is passed on.
 *
 * @param configuration what `apt-config dump` prints
 */
export function proxyOptions(configuration: string): string[] {
  return configuration
    .split("\n")
    .filter((line) => /^Acquire::https?::Proxy/i.test(line))
    .map((line) => `--aptopt=${line}`);
}

async function debianMirror(): Promise<string[]> {
  const targets = await capture([
    "apt-get",
    "indextargets",
    "--format",
    "$(ORIGIN)|$(LABEL)|$(COMPONENT)|$(SITE)",
    "Created-By: Packages",
  ]);
  return mirrorAmong(targets.stdout);
}

/**
 * The mirror that this machine's apt uses for Debian. If there is none, mmdebstrap uses its default.
 *
 * @param targets a line `origin|label|component|site` for each of apt's package lists
 */
export function mirrorAmong(targets: string): string[] {
  return targets
    .split("\n")
    .filter((line) => line.startsWith("Debian|Debian|main|"))
    .map((line) => line.split("|")[3] ?? "")
    .filter((site) => /^https?:/.test(site)) // This excludes installation media.
    .slice(0, 1);
}
