import { runPython } from "../common/python";
import { shipped } from "../common/nodeScripts";

/** Has Postfix's own tools check a configuration. Its arguments are the folder, and the parameters that are declared. */
export const checkScript = (): string =>
  `run_python() { ${runPython} "$@"; }\n${shipped(__dirname, "check.sh")}`;
