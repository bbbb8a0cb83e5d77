import { createHash } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { hasOutput, isBuilt, isInstalled, markBuilt } from "./fresh.mjs";
import { isLinked, linkPackage } from "./link.mjs";
import { withLock } from "../../lab/processLock.mjs";
import { runTypeScript, step } from "./run.mjs";

const repo = resolve(dirname(fileURLToPath(import.meta.url)), "../..");

/** One lock per user and checkout; not inside node_modules, which `npm ci` removes. */
function lockDir() {
  const key = createHash("sha256").update(repo).digest("hex").slice(0, 12);
  return join(tmpdir(), `pulumi-pacemaker-start-${userInfo().uid}-${key}.lock`);
}

function say(text) {
  console.error(`start: ${text}`);
}

/** The list, with those of the words at its end that it lacks. */
function withWords(list, separator, words) {
  const there = list.split(separator).filter(Boolean);
  return [...new Set([...there, ...words])].join(separator);
}

/** What every script, and every program that one runs, finds in its environment. */
function completeEnvironment() {
  const { env } = process;
  // Who became root with a plain `su` has a user's PATH, without modprobe and chroot.
  const sbin = ["/usr/local/sbin", "/usr/sbin", "/sbin"];
  env.PATH = withWords(env.PATH ?? "", delimiter, sbin);
  // Pulumi's processes speak with each other by gRPC, which in Node.js asks the proxy for this machine too.
  const around = env.no_proxy || env.NO_PROXY || "";
  // A star counts where it stands alone.
  if (around !== "*") env.no_proxy = withWords(around, ",", ["127.0.0.1", "localhost"]);
}

async function prepare(needsBuild) {
  if (!isInstalled(repo)) {
    say("node_modules is missing or does not match package-lock.json: npm ci");
    rmSync(join(repo, "dist"), { recursive: true, force: true });
    const mark = markBuilt(repo);
    await step(repo, "npm", ["ci", "--no-audit", "--no-fund"]);
    // Its prepare script has built the provider, unless the user's npm runs no scripts.
    mark();
  }
  linkPackage(repo);
  if (needsBuild && !isBuilt(repo)) {
    say("dist is older than its sources: npm run build");
    const mark = markBuilt(repo);
    const failure = await step(repo, "npm", ["run", "--silent", "build"]).catch((error) => error);
    if (failure === undefined) return mark();
    // The compiler writes what it can: one who is in the middle of an edit wants to run the rest.
    if (!hasOutput(repo)) throw failure;
    say("going on with what the compiler wrote, in spite of these errors");
  }
}

export async function main(words) {
  const needsBuild = words[0] !== "--no-build";
  const [file, ...args] = needsBuild ? words : words.slice(1);
  completeEnvironment();
  try {
    if (!isInstalled(repo) || !isLinked(repo) || (needsBuild && !isBuilt(repo))) {
      await withLock(
        lockDir(),
        (pid) => say(`waiting for process ${pid}, which builds`),
        () => prepare(needsBuild),
      );
    }
  } catch (error) {
    say(error.message);
    process.exit(1);
  }
  if (file === undefined) return;
  const path = [resolve(file), resolve(repo, file)].find((candidate) => existsSync(candidate));
  if (path === undefined) {
    say(`there is no ${file}`);
    process.exit(2);
  }
  await runTypeScript(repo, path, args);
}
