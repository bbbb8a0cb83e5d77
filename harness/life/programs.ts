/** Programs of a few resources on the lab, and the units that they run. */
import type { TestContext } from "node:test";
import type { Lab } from "../../lab";
import { onEveryNode } from "../cluster";

export type Declaration = [
  kind: "Primitive" | "FloatingIp" | "SystemdResource" | "ResourceGroup" | "SmtpStack",
  name: string,
  inputs: Record<string, unknown>,
];

/** A program that declares the resources in that order. Members are given as outputs where they are the program's own. */
export function programOf(...resources: readonly Declaration[]): string {
  return `
const made = {};
for (const [kind, name, inputs] of ${JSON.stringify(resources)}) {
  const members = inputs.members && { members: inputs.members.map((id) => made[id] ? made[id].resourceId : id) };
  made[name] = new pacemaker[kind](name, { connection, ...inputs, ...members });
  if (made[name].activeNode) exports[name] = made[name].activeNode;
}
`;
}

export function address(name: string, last: number, inputs: Record<string, unknown> = {}): Declaration {
  return ["FloatingIp", name, { ip: `192.0.2.${last}`, cidrNetmask: 24, ...inputs }];
}

export function service(name: string, unit: string, inputs: Record<string, unknown> = {}): Declaration {
  return ["SystemdResource", name, { unit, ...inputs }];
}

export function dummy(name: string, inputs: Record<string, unknown> = {}): Declaration {
  return ["Primitive", name, { agent: "ocf:heartbeat:Dummy", ...inputs }];
}

export function group(name: string, members: readonly string[], inputs: Record<string, unknown> = {}): Declaration {
  return ["ResourceGroup", name, { members, ...inputs }];
}

/** Installs a service that starts and stops at once on every node. `more` are further lines of its [Service]. */
export function makeUnit(test: TestContext, lab: Lab, name: string, more: readonly string[] = []): Promise<void> {
  return makeUnits(test, lab, { [name]: more });
}

/** Like `makeUnit` for several services, with one reload of systemd. */
export async function makeUnits(test: TestContext, lab: Lab, units: Record<string, readonly string[]>): Promise<void> {
  const path = (name: string) => `/etc/systemd/system/${name}.service`;
  const writes = Object.entries(units).map(([name, more]) => {
    const lines = ["[Service]", "ExecStart=/bin/sleep infinity", ...more, "[Install]", "WantedBy=multi-user.target"];
    return `cat >${path(name)} <<'EOF'\n${lines.join("\n")}\nEOF\n`;
  });
  await onEveryNode(lab, `${writes.join("")}systemctl daemon-reload`);
  const forEachUnit = (command: (name: string) => string) => Object.keys(units).map(command).join("\n");
  test.after(() =>
    onEveryNode(
      lab,
      `${forEachUnit((name) => `systemctl disable --quiet --no-reload ${name} || true`)}
      ${forEachUnit((name) => `rm -rf ${path(name)} ${path(name)}.d /run/systemd/system/${name}.service.d`)}
      systemctl daemon-reload
      ${forEachUnit((name) => `systemctl kill --signal KILL ${name} || true; systemctl reset-failed ${name} || true`)}`,
    ),
  );
}
