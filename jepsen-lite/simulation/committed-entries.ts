/** The entries that are known to be committed. */
export class CommittedEntries {
  /** The term of each entry, by index. */
  readonly #terms = new Map<number, number>();
  /** For each term, the highest log index that was first seen committed during that term. */
  readonly #lastIn = new Map<number, number>();
  #last = 0;

  get last(): number {
    return this.#last;
  }

  termAt(index: number): number | undefined {
    return this.#terms.get(index);
  }

  /**
   * Records a committed entry. `nodeTerm` is the current term of the first node that applied it.
   */
  add(index: number, term: number, nodeTerm: number): void {
    this.#terms.set(index, term);
    this.#last = Math.max(this.#last, index);
    const knownIn = Math.max(term, nodeTerm);
    this.#lastIn.set(knownIn, Math.max(this.#lastIn.get(knownIn) ?? 0, index));
  }

  /**
   * Returns the last index committed before `leaderTerm`; that term's leader must hold everything
   * up to there (paper, figure 3). Later commits do not count: a leader elected by a delayed vote
   * may lack entries that the leader of a later term has committed by then.
   */
  lastBefore(leaderTerm: number): number {
    let last = 0;
    for (const [knownIn, index] of this.#lastIn) {
      if (knownIn < leaderTerm) last = Math.max(last, index);
    }
    return last;
  }
}
