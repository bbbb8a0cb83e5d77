export interface AcquireOptions {
  /** Called once with the owner's pid, if the lock is not free. */
  onWait?: (pid: string) => void;
  /** Default: no limit. */
  timeoutMs?: number;
  signal?: AbortSignal;
}

/** Waits for the lock at the path `dir`, and returns the function that releases it. Call that function only once. */
export function acquireLock(dir: string, options?: AcquireOptions): Promise<() => void>;

/** Runs `work` while holding the lock. */
export function withLock<T>(dir: string, onWait: (pid: string) => void, work: () => Promise<T> | T): Promise<T>;
