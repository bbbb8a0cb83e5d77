/** A union-find structure: disjoint, ordered lists of ids, any two of which can be joined in almost constant time. */
export class Partition {
  /** Maps an id to an earlier id of its list. Following these links leads to the first id, which has no entry. */
  private readonly parent = new Map<string, string>();
  /** Maps an id to the id that follows it in its list. */
  private readonly next = new Map<string, string>();
  /** Maps the first id of a list to its last id. */
  private readonly last = new Map<string, string>();

  /** Appends the list that contains `otherId` to the list that contains `id`, unless they are the same list. */
  join(id: string, otherId: string): void {
    const [head, appended] = [this.firstOf(id), this.firstOf(otherId)];
    if (head === appended) return;
    this.next.set(this.last.get(head) ?? head, appended);
    this.last.set(head, this.last.get(appended) ?? appended);
    this.parent.set(appended, head);
  }

  /** Returns the lists that contain these ids, each list once. An id that was never joined forms a list of its own. */
  listsOf(ids: readonly string[]): string[][] {
    return [...new Set(ids.map((id) => this.firstOf(id)))].map((first) => {
      const list = [first];
      for (let id = this.next.get(first); id !== undefined; id = this.next.get(id)) list.push(id);
      return list;
    });
  }

  /** Returns the first id of the list that contains `id`, and shortens the path to it for later calls. */
  private firstOf(id: string): string {
    const path: string[] = [];
    let first = id;
    for (; this.parent.has(first); first = this.parent.get(first)!) path.push(first);
    for (const step of path) this.parent.set(step, first);
    return first;
  }
}
