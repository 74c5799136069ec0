/** Finds the state entries in which replicas differ. */
import { createHash } from 'node:crypto';
import { messageOf } from '../../base/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { StateDetail } from '../../transport/index.ts';
import type { Peers } from '../members/peers.ts';
import type { StateVerification } from '../runtime/contract.ts';
import { nextIteration, type Runtime } from '../runtime/runtime.ts';
import { bucketsToList, differencesIn } from './differences.ts';
import { decodeList, decodeSums, type BucketSum } from './entry-hashes.ts';
import type { EntryQuery, EntryQueries } from './entry-queries.ts';

export type Differences = Pick<StateVerification, 'differences' | 'hasMore' | 'note'>;

export interface Search {
  readonly deadline: number;
  readonly values: boolean;
  readonly mark: (text: string) => Promise<void>;
}

/** The members' responses to one query, and for each missing response the reason. */
interface Responses<T> {
  /** The log index at which the responses were computed. */
  index: number;
  readonly found: Map<NodeId, T>;
  readonly problems: Map<NodeId, string>;
}

interface Sums {
  readonly buckets: ReadonlyMap<number, BucketSum>;
  /** The hash of all buckets together. */
  readonly hash: string;
}

export class DifferenceSearch {
  readonly #runtime: Runtime;
  readonly #peers: Peers;
  readonly #queries: EntryQueries;

  constructor(runtime: Runtime, peers: Peers, queries: EntryQueries) {
    this.#runtime = runtime;
    this.#peers = peers;
    this.#queries = queries;
  }

  /** Compares the entries of these members. Rejects if the cluster is unavailable. */
  async compare(members: readonly NodeId[], search: Search): Promise<StateVerification> {
    const isHere = (id: NodeId): boolean =>
      id === this.#runtime.id || this.#peers.connected(id) !== undefined;
    const sums = await this.#sums(members.filter(isHere), search);
    const diverged = new Set(Array.from(sums.found.values(), ({ hash }) => hash)).size > 1;
    const compared = members.map((id) => {
      const hash = sums.found.get(id)?.hash;
      const away = `it is not connected to ${this.#runtime.id}: check the network between them`;
      return hash === undefined ? { id, problem: sums.problems.get(id) ?? away } : { id, hash };
    });
    const named = diverged ? await this.#orNote(this.#named(sums, search)) : {};
    return { index: sums.index, diverged, members: compared, ...named };
  }

  /**
   * Lists the entries that differ.
   * @param members the members whose states differ, or some of them
   */
  async run(members: readonly NodeId[], search: Search): Promise<Differences> {
    const named = async (): Promise<Differences> =>
      this.#named(await this.#sums(members, search), search);
    return this.#orNote(named());
  }

  async #orNote(named: Promise<Differences>): Promise<Differences> {
    try {
      return await named;
    } catch (error) {
      const note = `the entries that differ could not be listed: ${messageOf(error)}`;
      return { differences: [], note };
    }
  }

  #sums(members: readonly NodeId[], search: Search): Promise<Responses<Sums>> {
    const question = { type: 'sums', values: search.values } as const;
    return this.#ask(question, members, search, (payload) => {
      const hash = createHash('sha256').update(payload).digest('hex');
      return { buckets: decodeSums(payload), hash };
    });
  }

  /** Requests the entries of the buckets whose sums differ. */
  async #named(sums: Responses<Sums>, search: Search): Promise<Differences> {
    if (sums.found.size < 2) return { differences: [], note: noteOf(sums) };
    const byMember = new Map(Array.from(sums.found, ([id, { buckets }]) => [id, buckets]));
    const { buckets, hasMore } = bucketsToList(byMember);
    if (buckets.length === 0) return { differences: [], note: noteOf(sums, GONE) };
    const question = { type: 'list', values: search.values, buckets } as const;
    const lists = await this.#ask(question, [...sums.found.keys()], search, decodeList);
    if (lists.found.size < 2) return { differences: [], hasMore: true, note: noteOf(lists) };
    const named = differencesIn(lists.found);
    const note = [noteOf(sums, ''), noteOf(lists, '')].filter((text) => text !== '').join('; ');
    return {
      differences: named.differences,
      hasMore: hasMore || named.hasMore,
      ...(note !== '' && { note }),
    };
  }

  /**
   * Sends a query to the members and decodes their responses. A `sums` query gets half of the
   * remaining time, since a `list` query may follow.
   */
  async #ask<T>(
    question: EntryQuery,
    members: readonly NodeId[],
    { deadline, mark }: Search,
    decode: (payload: Uint8Array) => T,
  ): Promise<Responses<T>> {
    const { environment } = this.#runtime;
    const leftMs = deadline - environment.now();
    const timeoutMs = question.type === 'sums' ? leftMs / 2 : leftMs;
    const responses: Responses<T> = { index: 0, found: new Map(), problems: new Map() };
    if (timeoutMs <= 0) return responses;
    const given = await this.#queries.ask(question, { members, timeoutMs, mark });
    for (const id of members) {
      const response = given.get(id);
      const problem = problemOf(response);
      if (response === undefined || problem !== '') responses.problems.set(id, problem);
      else responses.found.set(id, decode(response.payload));
      responses.index = response?.index ?? responses.index;
      await nextIteration(environment);
    }
    return responses;
  }
}

const GONE =
  "a second look found no difference in the state machines' data: verify again, and repair if " +
  'the nodes still differ';
const NO_TIME = 'no time was left to list the entries that differ: give a longer timeout';

function problemOf(response: StateDetail | undefined): string {
  return response === undefined
    ? 'listing its entries timed out: give a longer timeout'
    : response.problem;
}

function noteOf({ problems }: Responses<unknown>, otherwise = NO_TIME): string {
  const texts = Array.from(problems, ([id, problem]) => `${id}: ${problem}`);
  return texts.length > 0 ? texts.join('; ') : otherwise;
}
