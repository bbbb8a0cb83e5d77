/** Runs a task once those that came before it under the same key have ended, however they ended. */
export type InTurn = <Result>(
  key: string,
  task: () => Promise<Result>,
) => Promise<Result>;

/** Queues of their own, one for each key. */
export function turns(): InTurn {
  const last = new Map<string, Promise<unknown>>();
  return (key, task) => {
    const turn = (last.get(key) ?? Promise.resolve()).then(task, task);
    last.set(key, turn);
    return turn;
  };
}
