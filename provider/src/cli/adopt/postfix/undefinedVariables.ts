/** Defines the variables that the server refers to without defining them. The check of a new node would refuse that. */
import { note } from "./note";
import type { UndefinedVariable } from "./server";
import type { DeclaredSettings } from "./settings";

/** @param secretSettings the parameters and services of whose values no part may be shown */
export function defineVariables(
  declared: DeclaredSettings,
  references: readonly UndefinedVariable[],
  secretSettings: ReadonlySet<string>,
): DeclaredSettings {
  const main = new Map(declared.main);
  const notes = references
    .filter(({ user }) => typeof (declared.main.get(user) ?? declared.master.get(user)) === "string")
    .map(({ user, variable }) => {
      if (secretSettings.has(user))
        return note("missing", user, "It refers to a variable that is not defined. Write $$ for a dollar sign.");
      main.set(variable, "");
      return note(
        "changed",
        variable,
        `It is declared as empty, because ${user} refers to it and the server does not define it.`,
      );
    });
  return { ...declared, main, notes: [...declared.notes, ...notes] };
}
