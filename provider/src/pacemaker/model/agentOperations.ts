/** The operations that all agents of this package have. */

export type Values = Record<string, string | number | boolean>;

export type AgentOperations = { monitor: [recurring: Values, probe: Values]; start: Values; stop: Values };

/**
 * Sets `on-fail` for each operation, so that a failure of the agent moves and fences nothing, whatever the operation
 * defaults say, and so that its monitor goes on.
 *
 * A probe does not inherit the `on-fail` of the monitor. With "ignore", Pacemaker would carry on with a transition whose
 * probe has found the agent running or missing.
 */
export function agentOperations(monitor: Values, stop: Values = {}): AgentOperations {
  const ignored = { "on-fail": "ignore" };
  return {
    monitor: [
      { ...monitor, ...ignored },
      { interval: "0s", "on-fail": "restart" },
    ],
    start: ignored,
    stop: { ...stop, ...ignored },
  };
}

/** Returns the operations as releases up to 0.3.0 have declared them: without a probe, and restarted after a failure. */
export function earlierAgentOperations<Operations extends { readonly monitor?: object }>(operations: Operations) {
  const restarted = { "on-fail": "restart" };
  const [monitor] = [operations.monitor].flat();
  return { ...operations, monitor: { ...(monitor as object), ...restarted }, start: restarted };
}
