/** The names of the figures of the part "fencing". */
export const fencingFigures = {
  without: "fencing: power cut, without fencing",
  watchdog: "fencing: power cut, the watchdog alone",
  liveBmc: "fencing: power cut, live BMC",
  silentBmc: "fencing: power cut, a BMC whose packets vanish",
} as const;
