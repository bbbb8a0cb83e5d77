/**
 * The examples for a cluster of three nodes, run from their own files and configured by the stack. examples/two-node.test.ts
 * and formation/fromScratch.test.ts run those that need other machines, and tests/examples checks all of them with mocks.
 */
import { test } from "node:test";
import { testActiveActive } from "./examples/activeActive";
import { testGateway } from "./examples/gateway";
import { testMailGateway } from "./examples/mailGateway";
import { testNfsMailSpool } from "./examples/nfsMailSpool";
import { oneSuite, onLab } from "../../harness/cluster";

onLab(oneSuite("bookworm"), "the examples", (lab) => {
  test("nfs-mail-spool takes its queue along to another node", (t) => testNfsMailSpool(t, lab()));
  test("mail-gateway filters all mail, and signs that of its users", (t) => testMailGateway(t, lab()));
  test("gateway gets another backend without a restart, and moves both addresses", (t) => testGateway(t, lab()));
  test("active-active moves an address to a node where nginx is healthy", (t) => testActiveActive(t, lab()));
});
