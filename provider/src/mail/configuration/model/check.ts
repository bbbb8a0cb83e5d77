/** Provides the shell script that validates a Postfix configuration on a node. */
import { ofAnyDistribution } from "../../../common/distributions";
import { runPython } from "../../../common/python";
import { readNodeScript } from "../../../common/nodeScripts";

/**
 * Returns the script that checks a configuration with Postfix's own tools. The script's arguments are the configuration
 * directory and the names of the declared parameters.
 */
export const postfixCheckScript = (): string =>
  `run_python() { ${runPython} "$@"; }\nbundles="${ofAnyDistribution(({ authorityBundles }) => authorityBundles).join(" ")}"\n${readNodeScript(__dirname, "check.sh")}`;
