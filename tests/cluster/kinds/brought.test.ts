/** Resources whose unit, agent or alert agent is installed by SynchronizedFiles in the same program. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, nothingChanged, onEveryNode, onLab, succeeded, suitesOr, whereAre } from "../harness";

const files = {
  "/etc/systemd/system/brought.service": { content: "[Service]\nExecStart=/bin/sleep infinity\n" },
  "/usr/lib/ocf/resource.d/pacemaker/Brought": {
    content: `#!/bin/sh\nexec /usr/lib/ocf/resource.d/pacemaker/Dummy "$@"\n`,
    mode: "0755",
  },
  "/usr/local/bin/brought": { content: "#!/bin/sh\n", mode: "0755" },
};

const program = `
const files = new pacemaker.SynchronizedFiles("files", { connection, files: ${JSON.stringify(files)} });
const after = { dependsOn: files };
new pacemaker.SystemdResource("app", { connection, unit: "brought" }, after);
new pacemaker.Primitive("own", { connection, agent: "ocf:pacemaker:Brought" }, after);
new pacemaker.Alert("told", { connection, path: "/usr/local/bin/brought" }, after);
`;

for (const suite of suitesOr("trixie"))
  onLab(suite, "files that the same program installs", (lab) => {
    test("are not reported as missing by the first preview, and the resources start", async (t) => {
      t.after(() => onEveryNode(lab(), `rm -f ${Object.keys(files).join(" ")}`));
      const project = await makeProject(t, lab(), { program });
      const { output } = succeeded(await project.preview());
      for (const name of ["app", "own", "told"])
        assert.match(output, new RegExp(`${name}: needs /\\S+, which files must first copy to the nodes`));
      assert.doesNotMatch(output, /refused/);
      succeeded(await project.up());
      for (const name of ["app", "own"]) await whereAre(lab(), [name]);
      nothingChanged(await project.up(["--expect-no-changes"]));
      succeeded(await project.destroy());
    });
  });
