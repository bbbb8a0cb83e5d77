/** The next hops. Each refuses mail for good unless Postfix meets its demand, as a provider or a partner does. */
import { eventually } from "../../../harness/cluster";
import type { Lab } from "../../../lab";
import { clientAddress } from "../../../lab/plan";
import { startScript } from "./outside";

export interface Hop {
  readonly name: string;
  readonly port: number;
  /** "USER:PASSWORD". */
  readonly login?: string;
  readonly needsTls?: boolean;
  /** The name that the client must give in EHLO. */
  readonly helo?: string;
  /** Whether it closes each connection at once. */
  readonly hangsUp?: boolean;
}

export interface Arrival {
  readonly hop: string;
  readonly messageId: string;
  /** It is empty in a bounce notice. */
  readonly sender: string;
  readonly recipient: string;
}

export interface Refusal {
  readonly hop: string;
  readonly refusal: string;
}

export interface Hops {
  arrivals(): Arrival[];
  refusals(): Refusal[];
  /** Ends the deferral of the messages whose Message-ID begins with "queued". */
  takeQueued(): void;
  stop(): Promise<void>;
}

/** Returns the hop as Postfix's tables name it. */
export const nexthopOf = ({ port }: Hop): string => `[${clientAddress}]:${port}`;

export async function startHops(lab: Lab, hops: readonly Hop[]): Promise<Hops> {
  const script = startScript(lab, "hops.py", [clientAddress, JSON.stringify(hops)]);
  await eventually("the next hops to listen", () => script.lines[0]);
  const records = (): (Arrival | Refusal)[] =>
    script.lines.slice(1).map((line) => JSON.parse(line) as Arrival | Refusal);
  return {
    arrivals: () => records().filter((one) => "messageId" in one),
    refusals: () => records().filter((one) => "refusal" in one),
    takeQueued: () => void script.stdin.write("\n"),
    stop: () => script.stop(),
  };
}
