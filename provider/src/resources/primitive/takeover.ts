/** What the takeovers of a FloatingIp and of a SystemdResource have in common. */
import type { ClusterSession } from "../../engine/session/clusterSession";

export interface NewResource {
  readonly resourceId: string;
  readonly group?: string | undefined;
}

export function previewTakeover({ reporter, pulumi }: ClusterSession, id: string, finding: string): void {
  if (!pulumi.previewWasShown())
    reporter.preview(
      id,
      `${finding}. The cluster takes it over there, and does not stop it unless a declared setting needs that.`,
    );
}
