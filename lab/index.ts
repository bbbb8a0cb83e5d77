/** The API of the lab, for the tests, the demo and the benchmarks. */

export { basePath } from "./base";
export { ensureLab, labUp, prepareLabs, type Log } from "./up";
export { sshArgv } from "./ssh";
export { resetsOf } from "./virtual/resets";
export { growSecondDisk, replaceSecondDisk, secondDiskDevice } from "./virtual/disks";
export { labDown, labDownAtOnce } from "./down";
export { rebuildMachine, waitBooted } from "./machines";
export { labReset } from "./reset";
export { cutNode, execOnNode, healNode, startNode, stopNode, waitMissed, waitOnline } from "./nodes";
export { describeLab, requireLab, type Lab } from "./lab";
export { labNames } from "./folder";
export { labObstacles, obstaclesMessage, ObstaclesError } from "./host";
export { inNamespace } from "./network";
export { ownNamespace, relayTo, type Relay } from "./relay";
export { variantCommand } from "./variant";
export { planLab, selectableSuites, suites, type LabOptions, type Stage, type Suite } from "./plan";
