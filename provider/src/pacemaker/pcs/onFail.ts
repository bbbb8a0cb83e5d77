/** Asks a node which `on-fail` Pacemaker would apply to a failure that `crm_resource --fail` reports. */
import { shellLibrary } from "../../node/program";

/** Returns the definition of the shell function `on_fail_of_report`. onFail.sh explains it and its questions. */
export const onFailShellFunction = (): string => shellLibrary("onFail.sh");

/** Returns the command that answers the question with "yes" or "no". */
export function onFailCommand(resource: string, question: "differs" | "fences"): string[] {
  return [
    "/bin/sh",
    "-c",
    `${onFailShellFunction()}on_fail_of_report "$@"`,
    "the query of on-fail",
    resource,
    question,
  ];
}
