/** The nodes take the part of other machines: of a copy of their disks, and of a new installation. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startNode, stopNode, waitOnline } from "../../../lab";
import {
  cibText,
  failedWith,
  freshLab,
  labConnection,
  makeProject,
  nothingChanged,
  onEveryNode,
  oneSuite,
  onNode,
  succeeded,
} from "../../../harness/cluster";
import { replaceAddresses } from "../../../harness/cluster/access";

const hostKey = "/etc/ssh/ssh_host_ed25519_key";

test("a stack whose connection leads to other machines", async (t) => {
  const lab = await freshLab(t, oneSuite("bookworm"));
  const hasAddress = async () => (await cibText(lab)).includes(`id="smtp_ip"`);
  async function projectWith(name: string, inputs: string) {
    const program = `new pacemaker.FloatingIp("${name}", { resourceId: "smtp_ip", ip, cidrNetmask, ${inputs} });`;
    // Only a provider process of its own gets the stack's present configuration.
    const project = await makeProject(t, lab, { program, ownProcesses: true });
    await project.configure({}, { "pacemaker:connection": JSON.stringify(labConnection(lab)) });
    return project;
  }

  await t.test("a destroy of a copy that is switched off leaves the configured cluster alone", async () => {
    // The nodes are the copy until they restart. They then have other boot ids, and have lost the copy's addresses.
    const project = await projectWith("staging", "connection");
    project.useConnection({ ...labConnection(lab), ...(await replaceAddresses(lab, 0)) });
    succeeded(await project.up(["--skip-preview"]));
    for (const power of [stopNode, startNode]) await Promise.all(lab.nodes.map(({ name }) => power(lab, name)));
    await waitOnline(lab);

    failedWith(await project.destroy(["--skip-preview", "--target", "**staging**"]), "192.0.2.211", "switched off");
    assert.ok(await hasAddress());

    // At the stored addresses, new boot ids are a restart.
    await replaceAddresses(lab, 0);
    nothingChanged(await project.refresh(["--skip-preview", "--expect-no-changes"]));
  });

  await t.test("after all nodes are reinstalled, the command in the refusal deploys again", async (t) => {
    const project = await projectWith("smtp", "");
    succeeded(await project.up(["--skip-preview"]));

    await onNode(lab, "node-01", "pcs", "resource", "delete", "--force", "smtp_ip");
    const restoreKey = `mv ${hostKey}.old ${hostKey}; mv ${hostKey}.pub.old ${hostKey}.pub; systemctl restart ssh`;
    t.after(() => onEveryNode(lab, `umount /etc/machine-id; ${restoreKey}`));
    const keys = await onEveryNode(
      lab,
      `mv ${hostKey} ${hostKey}.old; mv ${hostKey}.pub ${hostKey}.pub.old
      ssh-keygen -q -t ed25519 -N '' -f ${hostKey}; systemctl restart ssh; cat ${hostKey}.pub
      systemd-id128 new >/run/new-machine-id; mount --bind /run/new-machine-id /etc/machine-id`,
    );
    const hostKeys = Object.fromEntries(lab.nodes.map(({ name, address }) => [address, keys[name]!.trim()]));
    await project.configure({}, { "pacemaker:connection": JSON.stringify({ ...labConnection(lab), hostKeys }) });

    failedWith(await project.up(), "reinstalled", "pulumi up --refresh");
    succeeded(await project.up(["--refresh"]));
    assert.ok(await hasAddress());
  });
});
