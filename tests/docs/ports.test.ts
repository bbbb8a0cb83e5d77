/** tests/cluster/production/ports.ts tries these rules on the guide's machines. */
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { pcsdPort } from "../../provider/src/cluster/machines/ports";
import { read } from "./pages";

const commands = read("docs/getting-started/production.md").match(/^ {4}.*$/gm) ?? [];
const firstUpdate = commands.findIndex((command) => command.trim() === "pulumi up");

/** Whether a rule of nftables before the first update drops what comes to this port. */
function isClosed(protocol: string, port: number): boolean {
  const rule = new RegExp(`^ *${protocol} dport (.*) drop$`);
  const ranges = commands.slice(0, firstUpdate).flatMap((line) => rule.exec(line)?.[1]?.match(/[\d-]+/g) ?? []);
  return ranges.some((range) => {
    const [first, last = first] = range.split("-").map(Number);
    return first! <= port && port <= last!;
  });
}

describe("production.md closes to mail clients, before the first update opens it,", () => {
  const exporterPort = Number(/"192\.0\.2\.11:(\d+)"/.exec(read("contrib/prometheus/prometheus.yml"))?.[1]);
  const ports = [
    ["pcsd", "tcp", pcsdPort],
    ["the exporter", "tcp", exporterPort],
    ["corosync's first link", "udp", 5405],
    ["corosync's second link", "udp", 5406],
  ] as const;

  for (const [service, protocol, port] of ports)
    test(`the port of ${service}`, () => {
      assert.notEqual(firstUpdate, -1);
      assert.ok(isClosed(protocol, port), `No rule drops ${port}/${protocol}.`);
    });
});
