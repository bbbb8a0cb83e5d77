/** Tells the inputs that need the network test of the health check whether the program has turned it off. */
import type { SmtpStackArgs } from "./stackArgs";

/** Returns the input that turns the test off. An Output counts, because it could. */
export function findNetworkTestSwitch({ healthCheck = true }: SmtpStackArgs): string | undefined {
  if (typeof healthCheck === "boolean") return healthCheck ? undefined : "healthCheck";
  return (healthCheck.network ?? true) === true ? undefined : "healthCheck.network";
}
