/** Pacemaker enforces the permissions of an AclRole. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { execOnNode } from "../../../lab";
import { makeProject, onLab, succeeded, suitesOr } from "../harness";
import { pcs, role, enableAcls, addAlice } from "../config/aclRoleHelpers";

for (const suite of suitesOr("bookworm"))
  onLab(suite, "AclRole enforcement", (lab) => {
    test("lets a user write only what the role permits", async (t) => {
      await addAlice(t, lab());
      const permissions = [
        { access: "read", xpath: "/cib" },
        { access: "write", xpath: "//node" },
      ];
      const project = await makeProject(t, lab(), { program: enableAcls + role({ permissions, users: ["alice"] }) });
      succeeded(await project.up());
      const asAlice = (...words: string[]) =>
        execOnNode(lab(), "node-01", [...["runuser", "-u", "alice", "--", ...words]]);
      const attribute = (...words: string[]) => asAlice("crm_attribute", ...words, "--update", "a");
      const allowed = await attribute("--node", "node-02", "--name", "rack");
      assert.equal(allowed.code, 0, allowed.stderr);
      const denied = await attribute("--name", "batch-limit");
      assert.notEqual(denied.code, 0);
      await pcs(lab(), "node", "attribute", "node-02", "rack=");
    });
  });
