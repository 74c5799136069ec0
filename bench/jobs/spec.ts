/** What the row of jobs sends to its processes. Each responds with the number of its runs. */

export interface JobsSpec {
  /** `no jobs` is Holdfast without any declaration. */
  readonly system: 'holdfast' | 'no jobs' | 'bullmq';
  /** The addresses of the replicas. For BullMQ, Redis listens at the first. */
  readonly addresses: readonly string[];
  /** The module `holdfast`. */
  readonly library: string;
  readonly number: number;
  /** The directory of the stores, or of the installed BullMQ. */
  readonly directory: string;
}

export interface JobsRequest {
  readonly count: number;
  /**
   * `delay` adds jobs that stay in the queue, and `addKeyed` does so with keys. `get` and `replace`
   * choose among those keys.
   */
  readonly action: 'add' | 'delay' | 'addKeyed' | 'get' | 'replace';
}
