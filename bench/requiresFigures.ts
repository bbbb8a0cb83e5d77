/** The names of the figures of the part "requires". */
export const requiresFigures = {
  cold: {
    without: "requires: cold outage without",
    with: "requires: cold outage with",
    everyNode: "requires: cold outage with everyNode",
  },
  hot: { without: "requires: hot outage without", with: "requires: hot outage with" },
  byPacemaker: "requires: stops and starts by Pacemaker",
} as const;
