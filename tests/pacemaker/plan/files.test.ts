import test from "node:test";
import assert from "node:assert/strict";
import { contentDigest, type ObservedFile } from "../../../provider/src/pacemaker/model/files";
import { isFilesPlanEmpty, planFiles } from "../../../provider/src/pacemaker/plan/files";

const file = {
  path: "/etc/a.conf",
  content: "secret text\n",
  owner: "root",
  group: "root",
  mode: "0640",
};
const build = {
  argv: ["/usr/sbin/postmap"],
  from: "/etc/a.conf",
  makes: "/etc/a.db",
  owner: "root",
  group: "root",
  mode: "0640",
};

const there: ObservedFile = {
  isUnfinished: false,
  sha256: contentDigest(file.content),
  owner: "root",
  group: "root",
  mode: "0640",
  changedAt: 100,
};

const plan = (a: Partial<ObservedFile>, b: Partial<ObservedFile> = {}) =>
  planFiles({ files: [file], builds: [build] }, { "/etc/a.conf": { ...there, ...a }, "/etc/a.db": { ...there, ...b } });

test("the plan is empty if all files are as declared", () => {
  assert.equal(isFilesPlanEmpty(plan({})), true);
});

test("reports differences in content, owner and mode without showing the content", () => {
  const { paths, differences } = plan({ sha256: "0123456789abcdef", owner: "adm", mode: "0644" });
  assert.deepEqual(paths, ["/etc/a.conf", "/etc/a.db"]);
  assert.deepEqual(differences, {
    "/etc/a.conf":
      `has other content (SHA-256 0123456789ab, declared ${contentDigest(file.content).slice(0, 12)}), ` +
      `belongs to adm:root instead of root:root, has the mode 0644 instead of 0640`,
  });
});

test("a generated file is rebuilt if its source has changed or is newer", () => {
  assert.deepEqual(plan({ sha256: "0" }).builds, [build]);
  assert.deepEqual(plan({}, { changedAt: 99 }).paths, ["/etc/a.db"]);
  assert.deepEqual(plan({}, { changedAt: 99 }).builds, [build]);
});

test("a generated file that is known to be altered is rebuilt even if it is not older than its source", () => {
  const seen = {
    isUnfinished: false,
    owner: "root",
    group: "root",
    mode: "0640",
    sha256: contentDigest(file.content),
    changedAt: 100,
  };
  const { builds, differences } = planFiles(
    { files: [file], builds: [{ ...build, isAltered: true }] },
    { "/etc/a.conf": seen, "/etc/a.db": seen },
  );
  assert.equal(builds.length, 1);
  assert.deepEqual(differences, { "/etc/a.db": "holds other entries than /etc/a.conf" });
});

test("the plan finishes an interrupted rollout even if all files are as declared", () => {
  const { paths, isUnfinished } = plan({ isUnfinished: true });
  assert.deepEqual([paths, isUnfinished], [[], true]);
  assert.equal(isFilesPlanEmpty(plan({ isUnfinished: true })), false);
});

test("a missing file is reported as a difference", () => {
  const seen = { "/etc/a.conf": { isUnfinished: false } };
  const { differences } = planFiles({ files: [file], builds: [] }, seen);
  assert.deepEqual(differences, { "/etc/a.conf": "is not there" });
});

test("an owner and a group may be declared as numeric ids, also for a generated file", () => {
  const ids = { owner: "0", group: "33" };
  const seen = { ...there, group: "www-data", uid: "0", gid: "33" };
  const plan = planFiles(
    { files: [{ ...file, ...ids }], builds: [{ ...build, ...ids }] },
    { "/etc/a.conf": seen, "/etc/a.db": seen },
  );
  assert.deepEqual(plan.differences, {});
});
