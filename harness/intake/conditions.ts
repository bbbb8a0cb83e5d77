/** Faults of a node that the soak, the benchmarks and the cluster tests share. The scripts run there as root. */
import { queue } from "./nodes";

export interface Condition {
  readonly name: string;
  readonly apply: string;
  readonly undo: string;
}

export const hungServer = (unit: string): Condition => ({
  name: `hung ${unit}`,
  apply: `systemctl kill --signal=STOP '${unit}'`,
  undo: `systemctl kill --signal=CONT '${unit}' || :`,
});

export const fullQueue: Condition = {
  name: "full queue",
  apply: `mountpoint -q ${queue}; head -c 64M /dev/zero >${queue}/filler || :`,
  undo: `rm ${queue}/filler`,
};

/** The whole file system cannot be remounted while Postfix has its lock files open. */
export const readOnlyQueue: Condition = {
  name: "read-only queue",
  apply: `mount --bind -o ro ${queue}/incoming ${queue}/incoming`,
  undo: `umount --lazy ${queue}/incoming`,
};

export const hungPostfix: Condition = {
  name: "hung Postfix",
  apply: `pkill -STOP -g "$(pgrep -x master)"`,
  undo: `pkill -CONT -g "$(pgrep -x master)" || :`,
};
