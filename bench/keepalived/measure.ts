/** Takeovers with Debian's keepalived and with this package, one after the other on machines of the same kind. */
import { snapshotModules } from "../../harness/cluster/modules";
import { startRelay } from "../../harness/mail/relay";
import type { Lab, Log } from "../../lab";
import { addServiceNetwork } from "../../lab/serviceNetwork";
import type { BenchOptions } from "../arguments";
import { onNewMachines } from "../formation";
import { likeKeepalived } from "../keepalivedFigures";
import { runInterleaved, type Figures } from "../measure";
import { BenchProject } from "../project";
import { contenderBenchmark, type Contender, type TakeoverPart } from "./contender";
import { ourContender } from "./ours";
import { defaultTiming, fastTiming, installKeepalived, keepalivedContender } from "./vrrp";

/** Returns what could not be measured, and why. */
export async function measureKeepalived(
  part: TakeoverPart,
  { suite, rounds }: BenchOptions,
  figures: Figures,
  cleanUp: (() => void)[],
  say: Log,
): Promise<string[]> {
  const failures: string[] = [];
  const measure = async (lab: Lab, contender: Contender): Promise<void> => {
    const relay = await startRelay(lab);
    try {
      failures.push(
        ...(await runInterleaved([contenderBenchmark(lab, contender, rounds, part)], rounds, figures, say)),
      );
    } finally {
      await relay.stop();
    }
  };
  await onNewMachines(suite, async (machines) => {
    const lab = await addServiceNetwork(machines);
    const project = await BenchProject.make(lab, "", cleanUp, {}, snapshotModules());
    const further = part === "hang" ? ([likeKeepalived] as const) : [];
    for (const name of ["our fast values", ...further, "our hot standby", "our cold standby"] as const)
      await measure(lab, await ourContender(lab, project, name));
  });
  await onNewMachines(suite, async (machines) => {
    const lab = await addServiceNetwork(machines);
    await installKeepalived(lab);
    await measure(lab, await keepalivedContender(lab, "keepalived", defaultTiming));
    await measure(lab, await keepalivedContender(lab, "fast keepalived", fastTiming));
  });
  return failures;
}
