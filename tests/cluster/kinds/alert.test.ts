/** Pacemaker runs the agent of an Alert. */
import { test } from "node:test";
import { eventually, makeProject, onEveryNode, onLab, succeeded, suitesOr } from "../harness";
import { pcs, alert, declared, installAlertAgent } from "../config/alertHelpers";

for (const suite of suitesOr("trixie"))
  onLab(suite, "Alert delivery", (lab) => {
    test("passes a resource event and the declared options to the agent", async (t) => {
      await installAlertAgent(t, lab());
      const project = await makeProject(t, lab(), { program: alert(declared) });
      succeeded(await project.up());
      await pcs(lab(), "resource create event ocf:pacemaker:Dummy --wait");
      // The alert runs on the node that ran the operation.
      await eventually("the alert", async () =>
        Object.values(await onEveryNode(lab(), "cat /run/notify")).some((text) => /^one resource event$/m.test(text))
          ? true
          : undefined,
      );
      await pcs(lab(), "resource delete event");
    });
  });
