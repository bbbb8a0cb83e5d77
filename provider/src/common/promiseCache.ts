/** Caches the results of remote queries by key. A query that fails is dropped, so that the next caller repeats it. */
export class PromiseCache<Value> {
  private readonly entries = new Map<string, Promise<Value>>();

  get(key: string, load: () => Promise<Value>): Promise<Value> {
    const cached = this.entries.get(key);
    if (cached) return cached;
    const loading = load();
    this.entries.set(key, loading);
    loading.catch(() => this.entries.delete(key));
    return loading;
  }
}
