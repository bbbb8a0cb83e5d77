/** Runs tasks that have the same key one after the other, in the order in which they were submitted. */
export class KeyedMutex {
  private readonly lastTasks = new Map<string, Promise<unknown>>();

  /** Runs the task when the earlier tasks with this key have ended, whether they succeeded or failed. */
  run<Result>(key: string, task: () => Promise<Result>): Promise<Result> {
    const previous = this.lastTasks.get(key) ?? Promise.resolve();
    const result = previous.then(task, task);
    this.lastTasks.set(key, result);
    return result;
  }
}
