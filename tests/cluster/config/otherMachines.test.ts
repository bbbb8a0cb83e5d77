/** The nodes take the part of other machines: of a copy of their disks, and of a new installation. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  cibText,
  failedWith,
  freshFileCluster,
  labConnection,
  makeProject,
  nothingChanged,
  onEveryNode,
  oneSuite,
  onNode,
  succeeded,
} from "../harness";
import { replaceAddresses } from "../harness/access";

const bootId = "/proc/sys/kernel/random/boot_id";
const hostKey = "/etc/ssh/ssh_host_ed25519_key";

/** Returns the shell text that hides a file behind the output of a command, until it is unmounted. */
const cover = (file: string, command: string) => `${command} >/run/test-cover; mount --bind /run/test-cover ${file}`;
const uncover = (file: string) => `umount ${file}; rm /run/test-cover`;

test("a stack whose connection leads to other machines", async (t) => {
  const lab = await freshFileCluster(t, oneSuite("bookworm"));
  const hasAddress = async () => (await cibText(lab)).includes(`id="smtp_ip"`);
  async function projectWith(name: string, inputs: string) {
    const program = `new pacemaker.FloatingIp("${name}", { resourceId: "smtp_ip", ip, cidrNetmask, ${inputs} });`;
    // Only a provider process of its own gets the stack's present configuration.
    const project = await makeProject(t, lab, { program, ownProcesses: true });
    await project.configure({}, { "pacemaker:connection": JSON.stringify(labConnection(lab)) });
    return project;
  }

  await t.test("a destroy of a copy that is switched off leaves the configured cluster alone", async (t) => {
    // The copy has other addresses and boot ids, and everything else in common with the lab.
    const project = await projectWith("staging", "connection");
    project.useConnection({ ...labConnection(lab), ...(await replaceAddresses(lab, 0)) });
    t.after(() => onNode(lab, "node-01", "pcs", "resource", "delete", "--force", "smtp_ip"));
    await onEveryNode(lab, cover(bootId, "cat /proc/sys/kernel/random/uuid"));
    succeeded(await project.up(["--skip-preview"]).finally(() => onEveryNode(lab, uncover(bootId))));
    // At the stored addresses, new boot ids are a restart.
    nothingChanged(await project.refresh(["--skip-preview"]));

    await replaceAddresses(lab, 1);
    failedWith(await project.destroy(["--skip-preview", "--target", "**staging**"]), "192.0.2.211", "switched off");
    assert.ok(await hasAddress());
  });

  await t.test("after all nodes are reinstalled, the command in the refusal deploys again", async (t) => {
    const project = await projectWith("smtp", "");
    succeeded(await project.up(["--skip-preview"]));

    await onNode(lab, "node-01", "pcs", "resource", "delete", "--force", "smtp_ip");
    const restoreKey = `mv ${hostKey}.old ${hostKey}; mv ${hostKey}.pub.old ${hostKey}.pub; systemctl restart ssh`;
    t.after(() => onEveryNode(lab, `${uncover("/etc/machine-id")}; ${restoreKey}`));
    const keys = await onEveryNode(
      lab,
      `mv ${hostKey} ${hostKey}.old; mv ${hostKey}.pub ${hostKey}.pub.old
      ssh-keygen -q -t ed25519 -N '' -f ${hostKey}; systemctl restart ssh; cat ${hostKey}.pub
      ${cover("/etc/machine-id", "systemd-id128 new")}`,
    );
    const hostKeys = Object.fromEntries(lab.nodes.map(({ name, address }) => [address, keys[name]!.trim()]));
    await project.configure({}, { "pacemaker:connection": JSON.stringify({ ...labConnection(lab), hostKeys }) });

    failedWith(await project.up(), "reinstalled", "pulumi up --refresh");
    succeeded(await project.up(["--refresh"]));
    assert.ok(await hasAddress());
  });
});
