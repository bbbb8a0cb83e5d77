/** The names of the figures of the part "replication". */
export const deadNodes = ["active", "passive"] as const;
export type DeadNode = (typeof deadNodes)[number];

export type Timing = "default" | "example";

export const replicationFigure = (timing: Timing, node: DeadNode): string =>
  `replication: dead ${node} node, ${timing} timeouts`;
