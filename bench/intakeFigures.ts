/** The names of the figures of the part "intake". */

export const intakeStandbys = ["cold", "hot"] as const;

export const intakeFaults = ["hung Postfix", "full queue", "hung policy server"] as const;
export type IntakeFault = (typeof intakeFaults)[number];

export const intakeFigure = (standby: "cold" | "hot", fault: IntakeFault): string => `intake: ${standby}, ${fault}`;
