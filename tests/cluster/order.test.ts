/** The order in which a program registers its resources does not affect the cluster. */
import { test } from "node:test";
import type { Suite } from "../../lab";
import { onLab, wholeLife } from "./harness";

const parts = `
const common = { connection, group: "smtp-stack" };
const makeIp = () =>
  new pacemaker.FloatingIp("smtp_ip", { ...common, ip, cidrNetmask });
const makeService = () =>
  new pacemaker.SystemdResource("smtp_service", { ...common, unit: "postfix", followWrapper: true });
const makeGroup = (members) =>
  new pacemaker.ResourceGroup("smtp-stack", { connection, members, listeningPorts: [25] });
`;

interface Order {
  /** Each order runs on one Debian release only, because a full lifecycle is slow. */
  suite: Suite;
  program: string;
}

const orders: Record<string, Order> = {
  "the service first, ids as outputs": {
    suite: "bookworm",
    program: `${parts}
const service = makeService();
const address = makeIp();
makeGroup([address.resourceId, service.resourceId]);
`,
  },
  // Pulumi sees no dependencies, so it creates and deletes all three concurrently.
  "the group first, ids as strings": {
    suite: "trixie",
    program: `${parts}
makeGroup(["smtp_ip", "smtp_service"]);
makeService();
makeIp();
`,
  },
};

for (const [order, { suite, program }] of Object.entries(orders))
  onLab(suite, "resource registration order", (lab) => {
    test(`${order}: produces the same configuration and start order`, async (t) => {
      await wholeLife(t, lab(), { program });
    });
  });
