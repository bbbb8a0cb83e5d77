/** Builds the survey, which answers on a node whether clients can reach it at the floating addresses. */
import type { TimeoutScale } from "../../../common/timeoutFactor";
import { programOf } from "../../../node/program";

export type NetworkFault =
  "down" | "no-carrier" | "silent" | "no-gateway" | "no-default-route" | "no-route" | "no-address";

/** The fields of `Attachment` in attachment.py that are read here. Empty fields are left out. */
export interface Attachment {
  readonly fault?: NetworkFault;
  readonly interface?: string;
  readonly gateways?: readonly string[];
  readonly lost?: readonly string[];
  readonly routes?: readonly string[];
  readonly vias?: Readonly<Record<string, readonly string[]>>;
  readonly mute?: readonly string[];
  readonly is_untested?: boolean;
}

/** A node's attachments, by floating address. */
export type NetworkReport = Readonly<Record<string, Attachment>>;

export interface SurveyRequest {
  /** `Scope` in attachment.py describes the fields. */
  readonly scope: {
    readonly nics: Readonly<Record<string, string>>;
    readonly floating: readonly string[];
    readonly moving_routes: readonly string[];
  };
  /** The reports of the other nodes. Without them, the node only describes itself, and sends no frames. */
  readonly peers?: readonly NetworkReport[];
  /** The Ethernet addresses of the nodes. */
  readonly macs?: readonly string[];
}

export interface Survey {
  readonly report: NetworkReport;
  /** The floating addresses that the node has. */
  readonly held: readonly string[];
  /** The node's Ethernet addresses. */
  readonly macs?: readonly string[];
  /** By address that the node has: the Ethernet addresses of the machines outside the cluster that answer for it too. */
  readonly claimants?: Readonly<Record<string, readonly string[]>>;
}

/** Returns the Python program that prints a `Survey` as JSON. */
export function surveyProgram(request: SurveyRequest, scale: TimeoutScale = {}): string {
  return programOf("network.survey", scale, [JSON.stringify(request)]);
}
