/** The names of the figures of the parts "fencing" and "watchdog". */
export const fencingFigures = {
  without: "fencing: power cut, without fencing",
  agent: "fencing: the agent alone",
  liveBmc: "fencing: power cut, live BMC",
  deadBmc: "watchdog: power cut, dead BMC",
} as const;
