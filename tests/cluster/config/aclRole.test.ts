/** The lifecycle of an AclRole in the CIB. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Lab } from "../../../lab";
import {
  cib,
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  succeeded,
  suitesOr,
} from "../harness";
import { all } from "../harness/xml";
import { byId } from "../life/observe";
import { pcs, role, enableAcls, addAlice } from "./aclRoleHelpers";

/** Returns the roles of a user or group. */
const rolesOf = async (lab: Lab, id: string): Promise<string[] | undefined> =>
  (await byId(lab, id))?.children.map(({ attributes }) => attributes.id ?? "");

/** Searches by element name, because a user's <role> element has the same id as the role. */
const permissionsOf = async (lab: Lab, id: string): Promise<string[]> =>
  (all(await cib(lab), "acl_role").find(({ attributes }) => attributes.id === id)?.children ?? []).map(
    ({ attributes: { kind, xpath, reference } }) => `${kind} ${xpath ?? reference}`,
  );

for (const suite of suitesOr("bookworm"))
  onFileCluster(suite, "AclRole", (lab) => {
    test("creates, updates, repairs, adopts, replaces and deletes a role", async (t) => {
      await addAlice(t, lab());
      const before = await configuration(lab());
      const declared = {
        description: "on call",
        permissions: [
          { access: "read", xpath: "/cib" },
          { access: "write", xpath: "//node" },
        ],
        users: ["alice"],
      };
      const project = await makeProject(t, lab(), { program: role(declared) });
      const preview = succeeded(await project.preview());
      assert.match(preview.output, /watch: has no effect until the cluster property enable-acl is true/);
      succeeded(await project.up());
      assert.deepEqual(await rolesOf(lab(), "alice"), ["watch"]);
      assert.deepEqual(await permissionsOf(lab(), "watch"), ["read /cib", "write //node"]);
      const version = await epoch(lab());
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);

      project.writeProgram(enableAcls + role(declared));
      succeeded(await project.up());

      // Drift in declared values is shown and repaired. Values that an operator added are kept.
      await pcs(lab(), "acl", "role", "create", "theirs", "read", "xpath", "/cib");
      await pcs(lab(), "acl", "role", "assign", "theirs", "to", "user", "alice");
      await pcs(lab(), "acl", "role", "unassign", "watch", "from", "user", "alice");
      await pcs(lab(), "acl", "permission", "add", "watch", "deny", "xpath", "//acls");
      const drift = succeeded(await project.preview(["--refresh", "--diff"]));
      assert.match(drift.output, /alice/);
      succeeded(await project.up(["--refresh"]));
      assert.deepEqual((await rolesOf(lab(), "alice"))?.sort(), ["theirs", "watch"]);
      project.writeProgram(
        enableAcls + role({ permissions: [{ access: "read", xpath: "/cib" }], groups: ["haclient"] }),
      );
      succeeded(await project.up());
      assert.deepEqual((await permissionsOf(lab(), "watch")).sort(), ["deny //acls", "read /cib"]);
      assert.deepEqual(await rolesOf(lab(), "alice"), ["theirs"]);
      assert.deepEqual(await rolesOf(lab(), "haclient"), ["watch"]);

      // The preview refuses invalid inputs.
      const one = { access: "read", xpath: "/cib" };
      for (const [inputs, words] of [
        [{ permissions: [] }, "is empty, but a role must have at least one"],
        [{ permissions: [{ ...one, access: "all" }] }, `"read", "write" or`],
        [{ permissions: [{ ...one, reference: "x" }] }, `must have either "xpath" or "reference"`],
        [{ permissions: [{ access: "read", xpath: "cib" }] }, "an XPath of the configuration"],
        [{ permissions: [one], users: ["a", "a"] }, "contains the same name twice"],
        [{ permissions: [one, one] }, "contains the same permission twice"],
        [{ permissions: [{ access: "read", xpath: "//node[" }] }, "an XPath of the configuration"],
        [{ permissions: [one], groups: ["1st"] }, "the name of a group"],
        [{ permissions: [one], resourceId: "watch-read" }, "already uses this id"],
      ] as const) {
        project.writeProgram(enableAcls + role(inputs));
        failedWith(await project.preview(), words);
      }

      // An existing object is adopted if it matches, refused if it differs, and changed with adopt: "update".
      const other = await makeProject(t, lab(), { program: role({ permissions: [one], users: ["alice"] }, "theirs") });
      const kept = await epoch(lab());
      succeeded(await other.up());
      assert.equal(await epoch(lab()), kept);
      const third = await makeProject(t, lab(), { program: role({ permissions: [one], users: ["bob"] }, "theirs") });
      failedWith(await third.preview(), "- the user bob does not have this role");
      await pcs(lab(), ...["acl", "role", "create", "mine", "read", "xpath", "/cib"]);
      third.writeProgram(
        role({ permissions: [{ access: "write", xpath: "//tags" }], users: ["alice"], adopt: "update" }, "mine"),
      );
      succeeded(await third.up());
      assert.ok((await permissionsOf(lab(), "mine")).includes("write //tags"));
      assert.ok((await rolesOf(lab(), "alice"))?.includes("mine"));
      // A new id replaces the role, and its users get the new one.
      third.writeProgram(
        role({ permissions: [{ access: "write", xpath: "//tags" }], users: ["alice"], resourceId: "later" }, "mine"),
      );
      const replaced = succeeded(await third.up());
      assert.equal(replaced.changes.replace, 1, JSON.stringify(replaced.changes));
      assert.deepEqual(await permissionsOf(lab(), "later"), ["write //tags"]);
      assert.ok((await rolesOf(lab(), "alice"))?.includes("later"));
      succeeded(await third.destroy());
      assert.ok(!(await rolesOf(lab(), "alice"))?.includes("later"));
      // Permissions from before the adoption stay under the old id.
      assert.deepEqual(await permissionsOf(lab(), "mine"), ["read /cib"]);
      await pcs(lab(), "acl", "role", "delete", "mine");

      succeeded(await other.destroy());
      assert.equal(await byId(lab(), "alice"), undefined);
      project.writeProgram(enableAcls + role({ permissions: [one], groups: ["haclient"] }));
      assert.match(
        succeeded(await project.destroy()).output,
        /watch: is left in the cluster, because it still contains the permission watch-deny, which someone else added/,
      );
      assert.deepEqual(await permissionsOf(lab(), "watch"), ["deny //acls"]);
      await pcs(lab(), "acl", "role", "delete", "watch");
      // pcs leaves the empty section in the CIB.
      const after = await configuration(lab());
      assert.equal(after.replace(/\n *<acls>$/m, ""), before);
    });
  });
