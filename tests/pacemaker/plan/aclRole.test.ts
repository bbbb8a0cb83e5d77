import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import {
  planAclRole,
  planAclRoleDeletion,
  readAclRole,
  type DeclaredAclRole,
} from "../../../provider/src/pacemaker/plan/aclRole";
import { cibWith } from "../model/fixtures";

const cib = parseCib(
  cibWith(`<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>`).replace(
    "</configuration>",
    `<acls>
      <acl_role id="watch" description="on call"><acl_permission id="watch-read" kind="read" xpath="/cib"/><acl_permission id="theirs" kind="deny" reference="a"/></acl_role>
      <acl_role id="other"><acl_permission id="other-read" kind="read" object-type="nodes"/></acl_role>
      <acl_target id="alice"><role id="watch"/><role id="other"/></acl_target>
      <acl_target id="bob"><role id="watch"/></acl_target>
      <acl_group id="operators"><role id="watch"/></acl_group>
    </acls></configuration>`,
  ),
);

const read = { access: "read", xpath: "/cib" } as const;
const declared = {
  id: "watch",
  description: "on call",
  permissions: [read],
  users: ["alice", "bob"],
  groups: ["operators"],
};

const plan = (given: Partial<DeclaredAclRole>, previous?: Partial<DeclaredAclRole>, adopts = false) =>
  planAclRole(cib, { ...declared, ...given }, previous && { ...declared, ...previous }, adopts).map((command) =>
    command.join(" "),
  );

const written = (text: string) =>
  `cibadmin --modify --allow-create --xml-text <configuration><acls>${text}</acls></configuration>`;
const gone = (xpath: string) => `cibadmin --delete-all --force --xpath //acls/${xpath}`;
/** The subject goes too where it has no other role by then. */
const taken = (kind: string, name: string) => [
  gone(`${kind}[@id="${name}"]/role[@id="watch"]`),
  gone(`${kind}[@id="${name}" and not(role)]`),
];

describe("an ACL role", () => {
  test("is created with generated ids and assigned to users and groups", () => {
    assert.deepEqual(
      plan({
        id: "new",
        description: undefined,
        users: ["alice", "carol"],
        permissions: [read, { access: "read", reference: "a" }, { access: "write", xpath: `//nvpair[@name="x"]` }],
      }),
      [
        written(
          `<acl_role id="new"><acl_permission id="new-read" kind="read" xpath="/cib"/>` +
            `<acl_permission id="new-read-1" kind="read" reference="a"/>` +
            `<acl_permission id="new-write" kind="write" xpath="//nvpair[@name=&quot;x&quot;]"/></acl_role>`,
        ),
        ...["alice", "carol"].map((user) => written(`<acl_target id="${user}"><role id="new"/></acl_target>`)),
        written(`<acl_group id="operators"><role id="new"/></acl_group>`),
      ],
    );
  });

  test("is left unchanged if it has all the declared permissions and others", () => {
    assert.deepEqual(plan({}), []);
    assert.deepEqual(plan({ description: undefined, users: [] }), []);
  });

  test("is updated without removing other people's permissions or its users' other roles", () => {
    const write = { access: "write", xpath: "/cib" } as const;
    assert.deepEqual(plan({ permissions: [write], users: [], groups: [] }, {}), [
      written(`<acl_role id="watch"><acl_permission id="watch-write" kind="write" xpath="/cib"/></acl_role>`),
      gone(`acl_role/acl_permission[@id="watch-read"]`),
      ...taken("acl_target", "alice"),
      ...taken("acl_target", "bob"),
      ...taken("acl_group", "operators"),
    ]);
    assert.deepEqual(plan({ description: "by day" }, {}), [
      written(`<acl_role id="watch" description="by day"></acl_role>`),
    ]);
    assert.deepEqual(plan({ description: undefined }, {}), [
      written(`<acl_role id="watch" description=""></acl_role>`),
    ]);
  });

  test("is refused if it exists and differs, and updated if adoption allows that", () => {
    const other = {
      description: "by day",
      permissions: [read, { access: "deny", xpath: "//acls" } as const],
      users: ["alice", "carol"],
      groups: ["night"],
    };
    assert.throws(
      () => plan(other),
      /watch exists in the cluster and differs from what is declared:\n- its description is on call, but the program declares by day\n- it has no permission deny xpath \/\/acls\n- the user carol does not have this role\n- the group night does not have this role\n/,
    );
    assert.deepEqual(plan(other, undefined, true), [
      written(
        `<acl_role id="watch" description="by day"><acl_permission id="watch-deny" kind="deny" xpath="//acls"/></acl_role>`,
      ),
      written(`<acl_target id="carol"><role id="watch"/></acl_target>`),
      written(`<acl_group id="night"><role id="watch"/></acl_group>`),
    ]);
  });

  test("is refused if its id is in use or it refers to a missing object", () => {
    assert.throws(() => plan({ id: "a" }), /a: .* already uses this id for a <primitive>/);
    assert.throws(
      () => plan({ permissions: [{ access: "read", reference: "b" }] }),
      /watch: a permission refers to b, which the cluster's configuration does not contain/,
    );
  });

  test("is refused for a group whose name is another object's id, but not for a user with that name", () => {
    assert.throws(
      () => plan({ groups: ["a"] }, {}),
      /watch: the group a cannot be given the role: .* as the id of a <primitive>/,
    );
    assert.throws(
      () => plan({ id: "new", groups: ["new"] }),
      /the group new cannot be given the role: .* as the id of this role/,
    );
    assert.deepEqual(plan({ users: ["alice", "bob", "a"] }, {}), [
      written(`<acl_target id="a"><role id="watch"/></acl_target>`),
    ]);
  });

  test("is unassigned on deletion, and is kept if others have added to it", () => {
    const removed = (given: Partial<DeclaredAclRole>) => {
      const { commands, kept } = planAclRoleDeletion(cib, { ...declared, ...given });
      return { commands: commands.map((one) => one.join(" ")), kept };
    };
    const theirs = { access: "deny", reference: "a" } as const;
    assert.deepEqual(removed({ permissions: [read, theirs] }), {
      commands: [
        ...taken("acl_target", "alice"),
        ...taken("acl_target", "bob"),
        ...taken("acl_group", "operators"),
        gone(`acl_role[@id="watch"]`),
      ],
      kept: [],
    });
    assert.deepEqual(removed({ users: ["alice"], groups: [] }), {
      commands: [
        written(`<acl_role id="watch" description=""></acl_role>`),
        gone(`acl_role/acl_permission[@id="watch-read"]`),
        ...taken("acl_target", "alice"),
      ],
      kept: ["the permission theirs", "the user bob", "the group operators"],
    });
    // What no program can declare is somebody else's.
    assert.deepEqual(removed({ id: "other", permissions: [], users: ["alice"], groups: [] }).kept, [
      "the permission other-read",
    ]);
    assert.deepEqual(removed({ id: "gone" }), { commands: [], kept: [] });
    assert.equal(readAclRole(cib, "other")?.permissions.length, 0);
  });
});
