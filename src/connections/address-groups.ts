/** A set of connections, grouped by the IP address of the other side, oldest first. */
export class AddressGroups<Member extends { readonly host: string }> {
  readonly #byHost = new Map<string, Set<Member>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  of(host: string): ReadonlySet<Member> {
    return this.#byHost.get(host) ?? new Set();
  }

  has(member: Member): boolean {
    return this.#byHost.get(member.host)?.has(member) === true;
  }

  add(member: Member): void {
    this.#byHost.set(member.host, (this.#byHost.get(member.host) ?? new Set<Member>()).add(member));
    this.#size += 1;
  }

  delete(member: Member): void {
    const group = this.#byHost.get(member.host);
    if (group?.delete(member) !== true) return;
    this.#size -= 1;
    if (group.size === 0) this.#byHost.delete(member.host);
  }

  /** Returns the oldest connection of the IP address that has the most connections. */
  oldestOfLargest(): Member | undefined {
    let largest: ReadonlySet<Member> = new Set();
    for (const group of this.#byHost.values()) if (group.size > largest.size) largest = group;
    const [oldest] = largest;
    return oldest;
  }
}
