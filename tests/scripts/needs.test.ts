/** Which files a machine skips, and what the run says about that. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { REPO } from "../../harness/places";
import { announce } from "../../harness/runner/announcement";
import { findSkips, usesOpenSsh, type TestMachine } from "../../harness/runner/needs";
import { findTests, isUnitTest } from "../../harness/runner/select";

const withSshd = "tests/ssh/contractSshd.system.test.ts";
const withKeys = "tests/ssh/contractFake.system.test.ts";
const plain = "tests/scripts/ci.system.test.ts";
const cluster = "tests/cluster/smtp-stack.test.ts";

function skipsOn(machine: Partial<TestMachine>): Map<string, string> {
  const complete = {
    platform: "linux",
    has: () => true,
    canInstall: false,
    loginShell: "/bin/bash",
    labObstacles: () => [],
  };
  const selection = { fast: ["tests/scripts/needs.test.ts", withSshd, withKeys, plain], cluster: [cluster] };
  return findSkips(REPO, selection, { ...complete, ...machine });
}

const without = (missing: string) => ({ has: (program: string) => program !== missing });

const cases: [string, Partial<TestMachine>, string[]][] = [
  ["that has everything", {}, []],
  ["without sshd", without("sshd"), [withSshd, withKeys]],
  ["that can install sshd", { ...without("sshd"), canInstall: true }, []],
  ["whose account has nologin as its shell", { loginShell: "/usr/sbin/nologin" }, [withSshd]],
  ["whose account has false as its shell", { loginShell: "/bin/false" }, [withSshd]],
  ["that does not know the account", { loginShell: undefined }, [withSshd]],
  ["without Python", without("python3"), [withSshd, withKeys, plain]],
  ["with macOS", { platform: "darwin", labObstacles: () => ["it needs Linux"] }, [withSshd, withKeys, plain, cluster]],
];

for (const [title, machine, expected] of cases)
  test(`the skipped files of a machine ${title}`, () => assert.deepEqual([...skipsOn(machine).keys()], expected));

test("the reason for skipping a file with an sshd names the account's shell", () =>
  assert.equal(
    skipsOn({ loginShell: "/sbin/nologin" }).get(withSshd),
    "a login to sshd needs an account with a login shell, and this one has /sbin/nologin",
  ));

test("no unit test needs OpenSSH", () =>
  assert.deepEqual(
    findTests(REPO).filter((file) => isUnitTest(file) && usesOpenSsh(REPO, file)),
    [],
  ));

test("the announcement counts the skipped files by their reason", () => {
  const skips = skipsOn({ ...without("python3"), labObstacles: () => ["it needs root"] });
  assert.deepEqual(announce({ unit: ["a"], system: [], cluster: [], installs: [], skips, unselected: 0 }), [
    "This run tests:",
    "  1 file of unit tests",
    "It installs nothing.",
    "It skips:",
    "  3 files, because the system tests need python3 on the PATH",
    "  1 file, because the lab cannot run: it needs root",
    "",
  ]);
});
