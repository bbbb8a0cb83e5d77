import test from "node:test";
import assert from "node:assert/strict";
import {
  isPreviewCommand,
  targetsIncludeGroup,
  targetsOnlyClones,
  targetsOnlyConstraints,
  mayExcludeResource,
  mayBePreview,
  hasTargetingOptions,
  withEnvironmentOptions,
  isUpdateWithPreview,
  requestsReplacement,
} from "../provider/src/engine/pulumi/cliArgs";

const urn = "urn:pulumi:test::infra::pacemaker:index:SmtpStack$pulumi-nodejs:dynamic/pacemaker:FloatingIp::smtp_ip";

const names = (...words: string[]): boolean =>
  requestsReplacement(["/usr/bin/pulumi", "up", "--yes", ...words], "floatingIp", urn);

test("--replace and --target-replace match a resource by its URN or by a wildcard", () => {
  for (const flag of ["--replace", "--target-replace"]) {
    assert.equal(names(flag, urn), true);
    assert.equal(names(`${flag}=${urn}`), true);
    assert.equal(names(flag, "urn:other", flag, urn), true);
    assert.equal(names(flag, "**smtp_ip"), true);
    assert.equal(names(flag, "urn:pulumi:*::infra::**::smtp_*"), true);
  }
});

test("no replacement is requested by --target, by a pattern that does not match or by an empty --replace", () => {
  assert.equal(names(), false);
  assert.equal(names("--target", urn), false);
  assert.equal(names("--replace", `${urn}6`), false);
  assert.equal(names("--replace", "*smtp_ip"), false, "* ends at a colon");
  assert.equal(names("--replace", urn.replace("smtp_ip", "smtp.ip")), false);
  assert.equal(names("--replace"), false);
  assert.equal(names("--replace="), false);
});

test("--replace matches by resource type or wildcard if the URN is not known yet", () => {
  const ofType = (type: string, ...words: string[]): boolean =>
    requestsReplacement(["pulumi", "up", ...words], type, undefined);
  assert.equal(ofType("floatingIp", "--replace", urn), true);
  assert.equal(ofType("systemdResource", "--replace", urn), false);
  assert.equal(ofType("systemdResource", "--replace", "**"), true);
  assert.equal(ofType("floatingIp", "--target", urn), false);
});

test("detects when --target or --exclude leaves a member's group out of the run", () => {
  const isLeftOut = (...words: string[]) =>
    targetsIncludeGroup(["pulumi", "up", ...words], "smtp-stack", urn) === false;
  const group = urn.replace("FloatingIp::smtp_ip", "ResourceGroup::smtp-stack");
  assert.equal(isLeftOut("--target", urn), true);
  assert.equal(isLeftOut(`-t=${urn}`), true);
  assert.equal(isLeftOut(), false);
  assert.equal(isLeftOut("--replace", urn), false);
  assert.equal(isLeftOut("--target", urn, "--target", group), false);
  assert.equal(isLeftOut("--target", "**smtp*"), false);
  assert.equal(isLeftOut("--target", "**smtp_ip"), true);
  assert.equal(isLeftOut("--target", "**FloatingIp::*"), true);
  assert.equal(isLeftOut("--exclude", group), true);
  assert.equal(isLeftOut("--exclude=**ResourceGroup**"), true);
  assert.equal(isLeftOut("--exclude", "**::other"), false);
  assert.equal(isLeftOut("--target", urn, "--target-dependents"), false);
});

test("--target-replace is a target, and a group that may be left out does not count as included", () => {
  const includes = (member: string | undefined, ...words: string[]) =>
    targetsIncludeGroup(["up", ...words], "smtp-stack", member);
  const plain = urn.replace("pacemaker:index:SmtpStack$", "");
  const other = urn.replace("FloatingIp::smtp_ip", "ResourceGroup::other");
  assert.equal(includes(urn, "--target-replace", urn), false);
  assert.equal(includes(urn, "--target-replace", "**"), true);
  assert.equal(includes(urn, "--exclude", "**::db"), true);
  assert.equal(includes(urn, "--exclude", "**::db", "--exclude-dependents"), undefined);
  assert.equal(includes(urn, "--target", urn, "--target", other), undefined);
  assert.equal(includes(urn, "--target", urn, "--target-dependents"), true);
  assert.equal(includes(urn, "-t", urn, "--target-dependents=false"), false);
  assert.equal(includes(plain, "-t", plain, "--target-dependents"), undefined);
  assert.equal(includes(undefined, "--target", urn), undefined);
  assert.equal(includes(undefined), true);
});

test("a clone's resource is known to stay only if no target can be that resource", () => {
  const stays = (...words: string[]) => targetsOnlyClones(["destroy", ...words], "db-clone");
  const types = "urn:pulumi:s::p::pulumi-nodejs:dynamic/pacemaker";
  assert.equal(stays("-t", `${types}:Clone::any-name`), true);
  assert.equal(stays("-t", "**::db-clone"), true);
  assert.equal(stays("-t", "**::db-clone", "-t", `${types}:Primitive::database`), false);
  assert.equal(stays("-t", "**"), false);
  assert.equal(stays("--exclude-protected"), false);
});

test("--target, --exclude and --exclude-protected count as targeting options", () => {
  const isPart = (...words: string[]) => hasTargetingOptions(["pulumi", "destroy", ...words]);
  assert.equal(isPart("--yes"), false);
  for (const option of ["-t", "--target", "-x", "--exclude"]) assert.equal(isPart(option, urn), true, option);
  assert.equal(isPart("--exclude-protected"), true);
});

test("targeting options are also read from PULUMI_OPTION_* variables and from short forms such as -tURN and -yt", () => {
  const isPart = (env: NodeJS.ProcessEnv, ...words: string[]): boolean =>
    hasTargetingOptions(withEnvironmentOptions(env, ["pulumi", "preview", ...words]));
  assert.equal(isPart({ PULUMI_OPTION_EXCLUDE_PROTECTED: "0" }, "-v9"), false);
  assert.equal(isPart({}, "-t**::db"), true);
  assert.equal(isPart({}, "-yt", "**::db"), true);
  assert.equal(isPart({ PULUMI_OPTION_EXCLUDE_PROTECTED: "1" }), true);
  const env = { PULUMI_OPTION_TARGET: "a,b" };
  assert.deepEqual(withEnvironmentOptions(env, ["up"]), ["up", "--target=a", "--target=b"]);
  assert.deepEqual(withEnvironmentOptions(env, ["up", "-tc"]), ["up", "-tc"]);
});

test("a run may be a preview if the language host passes --dry-run (Node.js) or --dry_run (Python)", () => {
  assert.equal(mayBePreview(["node", "--engine", "e", "--dry-run"]), true);
  assert.equal(mayBePreview(["python", "--dry_run", "true"]), true);
  assert.equal(mayBePreview(["node", "--engine", "e"]), false);
});

test("an update runs a preview first, unless --skip-preview or -f is given", () => {
  assert.equal(isUpdateWithPreview(["up", "--yes"]), true);
  assert.equal(isUpdateWithPreview(["up", "--skip-preview"]), false);
  assert.equal(isUpdateWithPreview(["update", "-yf"]), false);
});

test("a stack name such as up or pre is not mistaken for a command", () => {
  assert.equal(isUpdateWithPreview(["refresh", "--stack", "up"]), false);
  assert.equal(isPreviewCommand(["up", "--yes", "--stack", "pre"]), false);
  assert.equal(isPreviewCommand(["--non-interactive", "preview", "-s", "up"]), true);
});

test("a resource may be left out of a run if no target matches it, or if it may be excluded by name or as a dependent", () => {
  const isLeft = (...words: string[]): boolean => mayExcludeResource(["pulumi", "destroy", ...words], "db");
  const urn = "urn:pulumi:s::p::pulumi-nodejs:dynamic/pacemaker";
  assert.equal(isLeft(), false);
  assert.equal(isLeft("--target", `${urn}:Clone::db-clone`), true);
  assert.equal(isLeft("-t", `${urn}:Primitive::db`, "--target-dependents"), false);
  for (const all of ["**", "**db", "**::db", "urn:pulumi:**"]) assert.equal(isLeft(`--target=${all}`), false, all);
  assert.equal(isLeft("--exclude", "**::db"), true);
  assert.equal(isLeft("--exclude-protected"), false);
  assert.equal(isLeft("--target-replace", "**::web"), true);
  assert.equal(isLeft("--exclude", "**::files"), false);
  assert.equal(isLeft("--exclude", "**::files", "--exclude-dependents"), true);
});

test("a constraint's resources are known to stay only if every target is a constraint", () => {
  const type = "urn:pulumi:s::p::pulumi-nodejs:dynamic/pacemaker:";
  const only = (...targets: string[]) =>
    targetsOnlyConstraints(["destroy", ...targets.flatMap((one) => ["--target", one])], "ban");
  assert.equal(only(`${type}OrderConstraint::other`, "**::ban"), true);
  assert.equal(only(`${type}OrderConstraint::other`, `${type}Clone::c`), false);
  assert.equal(only("**"), false);
  assert.equal(only(), false);
});
