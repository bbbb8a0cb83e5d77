/** Loads the Python modules that the trial shares with the intake test. */
import { readNodeScript } from "../../common/nodeScripts";
import { pythonCommand } from "../../common/python";
import { timeoutAdvice, type TimeoutScale } from "../../common/timeoutFactor";

export type PythonModule = readonly [name: string, source: string];

/**
 * A Python program that loads the sources in its first argument as modules, and calls `main` of the last one. Nothing
 * is installed on the node.
 */
export const moduleLoader = `import json, sys, types
for name, source in json.loads(sys.argv.pop(1)):
    module = sys.modules[name] = types.ModuleType(name)
    exec(compile(source, name + ".py", "exec"), vars(module))
module.main()`;

export function readModules(folder: string, names: readonly string[]): PythonModule[] {
  return names.map((name) => [name, readNodeScript(folder, `${name}.py`)]);
}

/**
 * Returns the shared modules in dependency order.
 *
 * @param scale Undefined for modules that are installed on a node, where no connection sets the time limits.
 */
export function sharedModules(scale: TimeoutScale | undefined): PythonModule[] {
  return [limitsModule(scale), ...readModules(__dirname, ["findings", "configuration", "session", "servers", "reach"])];
}

/** Returns the module that scales time limits. `sharedModules` describes the parameter. */
export function limitsModule(scale?: TimeoutScale): PythonModule {
  const settings = scale ? `FACTOR = ${scale.timeoutFactor ?? 1}\nADVICE = ${JSON.stringify(timeoutAdvice)}\n` : "";
  return ["limits", readNodeScript(__dirname, "limits.py") + settings];
}

/** Returns a Python program that runs the modules. It has its arguments in it, for the sake of sudoers. */
export function programOf(modules: readonly PythonModule[], args: readonly string[]): string {
  // A JSON list of strings is a Python literal too.
  return `import sys\nsys.argv[1:] = ${JSON.stringify([JSON.stringify(modules), ...args])}\n${moduleLoader}\n`;
}

/**
 * Returns the command that runs the trial's shared Python modules and the given ones on a node.
 *
 * @param modules The module names in dependency order. The last module has the `main` function.
 */
export function trialCommand(scale: TimeoutScale, ...modules: readonly string[]): string[] {
  const sources = [...sharedModules(scale), ...readModules(__dirname, modules)];
  return pythonCommand("-c", moduleLoader, JSON.stringify(sources));
}
