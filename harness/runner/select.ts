/** Which test files a command runs. The answer depends on its arguments alone. */
import { readdirSync } from "node:fs";
import { join } from "node:path";

/**
 * The cluster tests of `.ci/run`, chosen so that a break in anything important shows.
 * They start in this order, so the long ones come first.
 */
export const STANDARD_CLUSTER_TESTS: readonly string[] = [
  "everyType", // each resource type is created, updated, refreshed and deleted; a replacement
  "life/golden", // upgrades from stored states, among them the last release
  "package", // the installs from a git URL and from the tarball
  "readme", // the README's MailRelay, with mail, a planned move and a power cut, on Debian 12
  "smtp-stack", // an SmtpStack from up to destroy, with a failover, on Debian 13
  "postfix/delivery", // a planned move under load, mail on a passive node, and the health check with a hung Postfix
  "text/fidelity", // free text arrives as it is written, on Debian 12 and 13
  "config/constraintChanges", // constraints are replaced and deleted without a forbidden start
  "config/simulatedScheduler", // the simulation of the health check places the address as Pacemaker does
  "formation/life", // a Cluster is formed, serves mail, and is destroyed
  "commands/everyCommand", // each command of the command line
  "life/engine", // a killed run
  "transaction/writers", // concurrent writers
].map((name) => `tests/cluster/${name}.test.ts`);

/** The path prefixes of what `npm test` runs beside the unit tests: quick system tests, and the README's program. */
export const FIRST_VISIT: readonly string[] = [
  "tests/cluster/readme.test.ts",
  "tests/machines/replicatedDisk/",
  "tests/engine.",
  "tests/examples/smtpStack.",
  "tests/machines/fencing/",
  "tests/engine/files/",
  "tests/inspect/lint/",
  "tests/inspect/outcome/",
  "tests/node/pytest.",
  "tests/resources/",
  "tests/ssh/hostKeys.",
  "tests/ssh/rights.",
  "tests/ssh/sshd.",
  "tests/pacemaker/transaction/",
];

/** The folders with the longest files. They start first, so that no lane is left alone with a long file at the end. */
const hasLongFiles = (file: string): boolean =>
  /^tests\/cluster\/(examples|formation|life|postfix|production)\b/.test(file);

/** The file that runs the unit tests. */
export const UNIT_SUITE = "scripts/testing/unitSuite.ts";

export const isCluster = (file: string): boolean => file.startsWith("tests/cluster/");

/** A unit test needs only Node.js and a shell. A system test also needs sshd, Python, real time or the built package. */
export const isUnitTest = (file: string): boolean => !isCluster(file) && !file.endsWith(".system.test.ts");

const isOfFirstVisit = (file: string): boolean =>
  isUnitTest(file) || FIRST_VISIT.some((start) => file.startsWith(start));

export interface Selection {
  /** The unit tests and the system tests. */
  fast: string[];
  cluster: string[];
}

/** The paths of all test files in a folder, relative to `repo` and sorted. */
export function findTests(repo: string, folder = "tests"): string[] {
  return readdirSync(join(repo, folder), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".test.ts"))
    .map((path) => `${folder}/${path}`)
    .sort();
}

/** The files whose path contains one of the words, or all files if there is no word. */
export function filesNamedBy(files: readonly string[], words: readonly string[]): string[] {
  const parts = words.map((word) => word.replace(/^\.\//, ""));
  const unknown = parts.find((part) => !files.some((file) => file.includes(part)));
  if (unknown !== undefined) throw new Error(`No test file has "${unknown}" in its path.`);
  return files.filter((file) => parts.length === 0 || parts.some((part) => file.includes(part)));
}

/**
 * @param words "fast" and "cluster" choose a group. Any other word chooses every file whose path contains it. No word
 *   chooses the first visit, and "rest" alone what both groups have beyond it.
 * @param all whether the cluster tests outside the standard list run although no word names them
 */
export function select(files: readonly string[], words: readonly string[], all: boolean): Selection {
  const isRest = words.length === 1 && words[0] === "rest";
  if (isRest || (words.length === 0 && !all)) {
    const { fast, cluster } = select(files, ["fast", "cluster"], all);
    const isWanted = (file: string): boolean => isOfFirstVisit(file) !== isRest;
    return { fast: fast.filter(isWanted), cluster: cluster.filter(isWanted) };
  }
  const groups = words.filter((word) => word === "fast" || word === "cluster");
  const parts = words.filter((word) => word !== "fast" && word !== "cluster");
  const named = filesNamedBy(files, parts);
  const wants = (group: "fast" | "cluster"): boolean => groups.length === 0 || groups.includes(group);
  const longFirst = named.filter(isCluster).sort((a, b) => Number(hasLongFiles(b)) - Number(hasLongFiles(a)));
  const cluster = all || parts.length > 0 ? longFirst : [...STANDARD_CLUSTER_TESTS];
  return {
    fast: wants("fast") ? named.filter((file) => !isCluster(file)) : [],
    cluster: wants("cluster") ? cluster : [],
  };
}
