import assert from "node:assert/strict";
import { test } from "node:test";
import { onLab, suitesOr } from "../harness";
import { stageOn } from "./staging";

/** Two monitors with one interval: the schema allows them, and crm_verify reports an error. */
const withDuplicate = (id: string) =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"><operations>` +
  `<op id="${id}-1" name="monitor" interval="10s"/><op id="${id}-2" name="monitor" interval="10"/></operations></primitive>`;

const device = `<primitive id="power" class="stonith" type="fence_lab"/>`;

/** Fencing is enabled by default, so crm_verify warns of each node: the CIB has no status. */
const cibWith = (resources: string) =>
  `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1">` +
  `<configuration><crm_config/><nodes><node id="1" uname="node-01"/><node id="2" uname="node-02"/></nodes>` +
  `<resources>${resources}</resources><constraints/></configuration><status/></cib>`;

const create = (xml: string) => ["cibadmin", "--create", "--scope", "resources", "--xml-text", xml];

const plain = create(`<primitive id="plain" class="ocf" provider="pacemaker" type="Dummy"/>`);

for (const suite of suitesOr("bookworm"))
  onLab(suite, "crm_verify before a change", (lab) => {
    const errorOf = async (resources: string, command: string[]) => {
      const { staged } = await stageOn(lab(), cibWith(resources), [command]);
      return "error" in staged ? staged.error.message : undefined;
    };

    for (const [state, resources] of [
      ["warnings", device],
      ["another error", device + withDuplicate("old")],
      ["no fencing device", ""],
    ] as const)
      test(`refuses only the new error in a CIB with ${state}`, async () => {
        assert.equal(await errorOf(resources, plain), undefined);
        const message = await errorOf(resources, create(withDuplicate("new")));
        assert.match(message ?? "", /^crm_verify on node-01 rejected the changed configuration .*\n.*new-2/);
        assert.doesNotMatch(message!, /old-2|STONITH/);
      });

    test("allows deleting the only fencing device", async () => {
      const remove = ["cibadmin", "--delete-all", "--force", "--xpath", `//primitive[@id="power"]`];
      assert.equal(await errorOf(device, remove), undefined);
    });
  });
