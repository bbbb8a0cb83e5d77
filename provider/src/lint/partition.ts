/** Disjoint lists of ids that can be joined, in almost constant time for each join (union-find). */
export class Partition {
  /** Leads to the first id of the list. That id has no entry. */
  private readonly parent = new Map<string, string>();
  private readonly next = new Map<string, string>();
  /** By the first id of a list: its last id. */
  private readonly last = new Map<string, string>();

  /** Appends the list that has `other` to the list that has `one`, unless they are the same list. */
  join(one: string, other: string): void {
    const [head, appended] = [this.firstOf(one), this.firstOf(other)];
    if (head === appended) return;
    this.next.set(this.last.get(head) ?? head, appended);
    this.last.set(head, this.last.get(appended) ?? appended);
    this.parent.set(appended, head);
  }

  /** The lists that have these ids, each once. An id that was never joined is a list of its own. */
  listsOf(ids: readonly string[]): string[][] {
    return [...new Set(ids.map((id) => this.firstOf(id)))].map((first) => {
      const list = [first];
      for (
        let id = this.next.get(first);
        id !== undefined;
        id = this.next.get(id)
      )
        list.push(id);
      return list;
    });
  }

  private firstOf(id: string): string {
    const path: string[] = [];
    let first = id;
    for (; this.parent.has(first); first = this.parent.get(first)!)
      path.push(first);
    for (const step of path) this.parent.set(step, first);
    return first;
  }
}
