/** What the layers above need of the SSH transport. */
export type { Exec, ExecOptions, ExecResult, Host, Rights } from "./exec";
export { AllFailedError, firstSuccessful } from "./hedge";
export { quoteArgv } from "./quote";
