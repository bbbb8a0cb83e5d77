/** The names of the figures of the part "formation". */
export const formationFigures = {
  ours: "formation: ours",
  byHand: "formation: by hand",
  defaultToken: "formation: power cut, default token",
  shortToken: "formation: power cut, token 1000",
} as const;
