/** Devices with the metadata of fence-agents 4.12.1. The fixtures are the output of `-o metadata` without its descriptions. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseFenceAgent, type DescribedDevice } from "../../../provider/src/pacemaker/model/fenceAgent";

export function described(agent: string, options: Record<string, string>, id = "power"): DescribedDevice {
  const metadata = parseFenceAgent(readFileSync(join(__dirname, `fixtures/fence_${agent}.xml`), "utf8"))!;
  // The name of the agent must not matter.
  return { id, agent: "stonith:fence_other", options, metadata };
}
