/** What a refresh or a delete says if it cannot log in to the cluster of a state, and the way to give that cluster up. */
import { routeName, type Connection } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import type { Inputs } from "../manifest/inputs";
import { forgetVariable, type PulumiHost } from "../pulumi/host";
import type { ClusterSession } from "../session/clusterSession";
import { quoteArgv } from "../../common/quote";
import type { HandlerContext } from "./context";

/** Returns the command that removes the resources with this connection from the state, and contacts none of its hosts. */
export function forgetCommand(pulumi: PulumiHost, connection: Connection): string {
  const verb = pulumi.isDestroy() && !pulumi.isTargeted() ? "destroy" : "refresh";
  const routes = [...pulumi.forgottenRoutes(), routeName(connection)].join(" ");
  return `${forgetVariable}=${quoteArgv([routes])} ${quoteArgv(["pulumi", verb, "--yes", ...pulumi.stackOptions()])}`;
}

/** Whether the user has given up the cluster of this state. That is reported once. */
export function isForgotten({ deployment }: HandlerContext, { connection }: Inputs): boolean {
  if (!deployment.pulumi.forgottenRoutes().includes(routeName(connection))) return false;
  deployment
    .session(connection)
    .reporter.warn(
      "cluster",
      `the resources on ${connection.hosts.join(", ")} are removed from the state only, because ${forgetVariable} is set.`,
    );
  return true;
}

/**
 * Adds the commands that help to the error of a cluster that lets nobody in. Only the first resource gets the whole text.
 * Any other error is returned as it is.
 */
export function withAccessAdvice(error: unknown, session: ClusterSession, { connection }: Inputs): unknown {
  const isAccessError = error instanceof PacemakerError && ["connect", "timeout", "auth", "trust"].includes(error.kind);
  if (!isAccessError || session.nodes.isReached) return error;
  const { pulumi, reporter } = session;
  if (!reporter.isFirst("no access"))
    return new PacemakerError(error.kind, "the cluster cannot be used: see the error of another resource.", error.host);
  const update = quoteArgv(["pulumi", "up", "--refresh=false", ...pulumi.stackOptions()]);
  return new PacemakerError(
    error.kind,
    `${error.message}\n` +
      `If the machines are switched off, start them and try again.\n` +
      `If the addresses or the keys have changed, put them into the program or the stack's configuration, and store them ` +
      `first, with this resource still declared:\n    ${update}\n` +
      `If the machines are gone for good, remove their resources from the state:\n    ${forgetCommand(pulumi, connection)}`,
    error.host,
  );
}
