/** The commands that check the staged copy of a Postfix configuration, and the files that they see. */
import { pythonCommand, runPython } from "../../common/python";
import { maskSecrets } from "../../common/secretSet";
import type { Rollout } from "../../engine/files/rollout";
import { postfixCheckScript } from "./model/check";
import { postfixFilePaths, type DeclaredPostfix } from "./model/desiredFiles";
import { findHiddenSettings, joinValues } from "./model/secretSettings";
import { programOf } from "../../node/program";
import type { ClusterSession } from "../../engine/session/clusterSession";

export function postfixChecks(session: ClusterSession, postfix: DeclaredPostfix): Pick<Rollout, "checks" | "view"> {
  const { folder } = postfix;
  const parameterNames = Object.entries(postfix.main).flatMap(([name, value]) => (value === null ? [] : [name]));
  const variables = [programOf("postfix.variables", session.connection), folder, `{${folder}}`];
  const { main, master } = postfixFilePaths(folder);
  return {
    checks: [
      [
        "/bin/sh",
        "-c",
        `exec ${runPython} -c "$@"`,
        "the check of variables",
        ...variables,
        ...findSecretSettings(session, postfix),
      ],
      ["/bin/sh", "-c", postfixCheckScript(), "the check of Postfix", `{${folder}}`, ...parameterNames],
    ],
    // Postfix's tools open the files that main.cf names, such as that of myorigin. They are given the paths of the rest.
    view(changed, builds) {
      const given = [main, master, ...builds.flatMap(({ from, makes }) => [from, makes])];
      const paths = changed.filter((path) => !given.includes(path));
      return paths.length === 0 ? undefined : { argv: pythonCommand("-c", programOf("trial.view")), paths };
    },
  };
}

/** Returns the parameters and services of whose values no part may be shown. */
function findSecretSettings({ secrets }: ClusterSession, postfix: DeclaredPostfix): string[] {
  const hidden = findHiddenSettings(postfix);
  return [...joinValues(postfix.main), ...joinValues(postfix.master)]
    .filter(([name, text]) => text.includes("$") && (hidden.has(name) || maskSecrets(text, secrets.list()) !== text))
    .map(([name]) => name);
}
