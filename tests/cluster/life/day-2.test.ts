/** The recipes of docs/day-2.md, from the page itself, one after the other on one cluster. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  configuration,
  configuredConnection,
  epoch,
  makeProject,
  nothingChanged,
  onLab,
  smtpStack,
  succeeded,
  whereAre,
} from "../harness";
import { Operations } from "./operations";

const page = readFileSync(join(__dirname, "../../../docs/day-2.md"), "utf8");

/** The program below a heading. */
function programBelow(heading: string): string {
  const [, section = ""] = page.split(`${heading}\n`);
  const [, program] = /^```typescript\n([^]*?)^```$/m.exec(section) ?? [];
  assert.ok(program, `docs/day-2.md has no program below ${heading}`);
  return program;
}

onLab("bookworm", "the recipes of docs/day-2.md", (lab) => {
  test("change on the cluster what the page says, and nothing else", async (t) => {
    const before = await configuration(lab());
    const start = programBelow("# Day 2");
    const project = await makeProject(t, lab(), { program: start });
    const { plain, secret } = configuredConnection(lab());
    await project.configure(plain, secret);
    succeeded(await project.up());
    const node = await smtpStack.serves(lab());

    const leavesAsItIs = async (what: string, work: () => Promise<unknown>) => {
      const [seen, version] = [await configuration(lab()), await epoch(lab())];
      await work();
      assert.equal(await configuration(lab()), seen, what);
      assert.equal(await epoch(lab()), version, what);
    };
    /** @param forgets what of the program is nothing of the cluster's, and leaves the state */
    const isOnlyDeclaredAnew = (heading: string, forgets: string[] = []) =>
      leavesAsItIs(heading, async () => {
        project.writeProgram(programBelow(heading));
        const { steps } = succeeded(await project.up());
        const changes = steps.filter((step) => !step.startsWith("same "));
        assert.deepEqual(changes, forgets);
        nothingChanged(await project.up(["--expect-no-changes"]));
      });

    const givesBack = () =>
      leavesAsItIs("## Give the cluster back", async () => {
        const args = ["stack", "rm", "--force", "--yes", "--stack", "test"];
        succeeded(await project.pulumi(args));
        succeeded(await project.pulumi(["stack", "init", "test"]));
        await project.configure(plain, secret);
        project.writeProgram(start);
        succeeded(await project.up());
      });

    await isOnlyDeclaredAnew("## Rename a stack");
    await givesBack();
    await isOnlyDeclaredAnew("## Replace SmtpStack by its parts", ["delete smtp"]);
    await givesBack();

    const operations = await Operations.watch(lab());
    project.writeProgram(programBelow("## Add a second address"));
    succeeded(await project.up());
    assert.equal(await whereAre(lab(), ["smtp_ip2", "smtp_service"]), node);
    assert.deepEqual(await operations.tasks(), [...["stop smtp_service", "start smtp_ip2", "start smtp_service"]]);

    succeeded(await project.destroy());
    await smtpStack.isGone(lab(), before);
  });
});
