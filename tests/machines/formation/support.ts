import { CorosyncConf } from "../../../provider/src/pacemaker/model/corosync/conf";
import type { MachineFacts } from "../../../provider/src/pacemaker/model/machine";

export const nodeOf = (number: number) => ({
  host: `10.0.0.${number}`,
  name: `n${number}`,
  addresses: [`10.0.0.${number}`],
});

/** The configuration of the cluster "mail" with these nodes. */
export const confOf = (...numbers: number[]): CorosyncConf =>
  numbers
    .map(nodeOf)
    .reduce(
      (conf, { name, addresses }) => conf.withNode(name, addresses),
      new CorosyncConf("totem {\ncluster_name: mail\n}\nquorum {\nprovider: corosync_votequorum\n}\n"),
    );

/** A machine without a cluster, unless `facts` says otherwise. */
export const factsOf = (number: number, facts: Partial<MachineFacts> = {}): MachineFacts => ({
  hostName: `n${number}`,
  clockOffset: [0, 0],
  addresses: ["127.0.0.1", `10.0.0.${number}`],
  unnamedAddresses: [],
  packageManager: "apt",
  installedPackages: new Set(),
  providedPackages: new Set(),
  offeredPackages: new Set(),
  hasCloudInit: false,
  versions: {},
  conf: undefined,
  keyDigest: "",
  resources: [],
  isInMaintenance: false,
  owner: undefined,
  pending: undefined,
  activeUnits: new Set(),
  enabledUnits: new Set(),
  hasDeviceVote: false,
  sbd: { device: "/dev/watchdog", timeoutSeconds: 5, softdog: false, hasDisks: false },
  isSoftdogLoaded: false,
  watchdogProperty: undefined,
  portRules: undefined,
  keepsPortRules: false,
  hasRestartExclusions: false,
  ...facts,
});
