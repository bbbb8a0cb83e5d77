/** The mark of a service with `verifySync: false`, by which commands without the stack's state know of that input. */
import type { Cib } from "../model/cib";
import { clusterMarks } from "../model/settings";

export const acceptedDifferencesMark = (service: string): string => `pulumi-may-differ-${service}`;

export const acceptsDifferences = (cib: Cib, service: string): boolean =>
  acceptedDifferencesMark(service) in cib.memo(clusterMarks, cib);
