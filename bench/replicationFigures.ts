/** The names of the figures of the part "replication". */
export const replicationFigures = {
  active: "replication: dead active node",
  passive: "replication: dead passive node",
  move: "replication: planned move",
  timeouts: "replication: the timeouts",
} as const;
