/** Helpers for the file-backed and the live tests of Alert. */
import { type Lab } from "../../../lab";
import { onEveryNode, onNode } from "../harness";
import type { TestContext } from "node:test";

export const pcs = (lab: Lab, words: string) => onNode(lab, lab.nodes[0]!.name, "pcs", ...words.split(" "));

export const alert = (inputs: Record<string, unknown>, name = "notify") =>
  `new pacemaker.Alert("${name}", { connection, ...${JSON.stringify(inputs)} });\n`;

export const path = "/usr/local/bin/notify";

export const declared = {
  path,
  options: { word: "one" },
  meta: { timeout: "15s" },
  recipients: [{ value: "/run/notify" }],
};

/** Installs an agent that appends each event to the file that its recipient names. */
export async function installAlertAgent(t: TestContext, lab: Lab): Promise<void> {
  // Pacemaker runs the agent as hacluster.
  await onEveryNode(
    lab,
    `printf '#!/bin/sh\\necho "$word $CRM_alert_kind $CRM_alert_rsc" >>"$CRM_alert_recipient"\\n' >${path}
        chmod 755 ${path}; touch /run/notify; chown hacluster /run/notify`,
  );
  t.after(() => onEveryNode(lab, `rm -f ${path} /run/notify`));
}
