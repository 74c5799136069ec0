/**
 * Compares all replicas at one log index: locks the hash trees, reads the root of each, and lists
 * the differences.
 */
import { backoffMs, HoldfastError, type Backoff } from '../../base/index.ts';
import type { MemberStatus } from '../../protocol/index.ts';
import type { ClientHashTree } from './hash-tree.ts';
import type { MemberCalls } from '../link/member-calls.ts';
import { withMachines, type CompareMachines, type WithMachines } from './machines.ts';
import type { ComparedTree } from './tree-compare.ts';
import { verdictOf, type Compared, type Reading } from './majority-state.ts';
import { replicaDifferences } from './differences.ts';
import { withRecords, type ReadRecord } from './differing-records.ts';
import { abortError, pause } from '../time/waiting.ts';
import type { Session } from '../api/sessions.ts';
import type { Verification, VerifiedMember, VerifyProgress } from '../api/verify.ts';
import { fixedDeadline, type CallDeadline } from '../time/call-deadline.ts';

export interface VerifyHost {
  readonly hashTree: Pick<
    ClientHashTree,
    'lock' | 'release' | 'reset' | 'ask' | 'compared' | 'record'
  >;
  readonly members: Pick<MemberCalls, 'members' | 'status' | 'environment'>;
  readonly machines: CompareMachines;
  readonly openSession: () => Promise<Session>;
}

export interface VerifySettings {
  readonly quick: boolean;
  readonly maxDifferences: number;
  readonly values: boolean;
  readonly from?: string | undefined;
  readonly deadline: CallDeadline;
  /** The signal of that deadline, for calls that take options. */
  readonly signal?: AbortSignal | undefined;
  readonly progress: (progress: VerifyProgress) => void;
}

/** Timeout of one query to a member. The query is retried while time remains. */
export const MEMBER_QUERY_MS = 2_000;
/** Maximum time to list the differences of one member. */
const COMPARE_MS = 60_000;
const POLL_BACKOFF: Backoff = { firstMs: 5, maxMs: 250 };
/** Number of failures in a row after which a member counts as unreachable. */
const MAX_FAILURES = 3;
/**
 * Number of queries after which to give up on a member that has applied the command that locks the
 * trees, but has no locked tree for that log index.
 */
const MAX_UNBUILT = 8;

/** The point in the log at which the replicas are compared. */
interface Point {
  readonly index: number;
  readonly revision: number;
}

/** One run of `verify`. */
export class Verify {
  readonly #host: VerifyHost;
  readonly #settings: VerifySettings;
  #members: readonly MemberStatus[] = [];
  #ready = 0;

  constructor(host: VerifyHost, settings: VerifySettings) {
    this.#host = host;
    this.#settings = settings;
  }

  async run(): Promise<Verification> {
    try {
      return await this.#verified();
    } catch (error) {
      const isOver = error instanceof HoldfastError && error.code === 'timeout';
      if (!isOver || this.#settings.deadline.leftMs() > 1) throw error;
      // Replace the timeout error, whose message shows only the time that was left for the last
      // call, not the total timeout.
      const late = `the replicas were not compared within ${this.#settings.deadline.timeoutMs} ms`;
      throw new HoldfastError('timeout', `${late}: allow more time`, { cause: error });
    }
  }

  async #verified(): Promise<Verification> {
    const { deadline } = this.#settings;
    this.#members = await this.#host.members.members(deadline);
    this.#report('locking');
    await using session = await this.#host.openSession();
    const point = await this.#lock(session);
    try {
      this.#report('hashing');
      const readings = await Promise.all(this.#members.map((one) => this.#read(one, point)));
      const confirmed = await this.#confirm(session, point, readings);
      return await this.#compare(point, await withMachines(confirmed, this.#host.machines));
    } finally {
      // Ignore a failed release: closing the session releases the tree lock too.
      const given = { session, timeout: MEMBER_QUERY_MS };
      await this.#host.hashTree.release(given).catch(() => undefined);
    }
  }

  /**
   * Locks the trees, and waits while another session has them locked. Unless `quick`, first makes
   * all members build their trees again.
   */
  async #lock(session: Session): Promise<Point> {
    const { hashTree } = this.#host;
    const { quick } = this.#settings;
    for (let round = 0; ; round++) {
      if (!quick) await this.#reset();
      try {
        const locked = await hashTree.lock({ session, ...this.#callOptions() });
        if (locked.type === 'ok') return locked;
      } catch (error) {
        if (round === 0 || !(error instanceof HoldfastError) || error.code !== 'timeout')
          throw error;
      }
      this.#throwIfOver(
        'another verification is running: verify again once it has ended',
        'locked',
      );
      await this.#pause(round);
    }
  }

  /**
   * Makes every reachable member rebuild its tree from its stored data. A member whose tree is
   * still locked postpones the rebuild, but completes it before serving the next lock.
   */
  async #reset(): Promise<void> {
    const resets = this.#members.map(async ({ id }) => {
      try {
        await this.#host.hashTree.reset({ node: id, ...this.#callOptions() });
      } catch (error) {
        // An unreachable member is reported later, when its tree is read.
        if (!(error instanceof HoldfastError) || error.code === 'aborted') throw error;
      }
    });
    await Promise.all(resets);
  }

  /**
   * Rechecks members whose tree was found unlocked. They have diverged only if this session held
   * the tree lock the whole time. Otherwise they are reported as `behind`.
   */
  async #confirm(
    session: Session,
    point: Point,
    readings: readonly Reading[],
  ): Promise<readonly Reading[]> {
    if (readings.every(({ type }) => type !== 'unlocked')) return readings;
    if (await this.#holds(session, point)) return readings;
    const note = 'not compared, since verify lost its internal lock: try again';
    return readings.map((one) => {
      return one.type === 'unlocked' ? { member: one.member, type: 'behind', note } : one;
    });
  }

  /**
   * Whether the session has held the tree lock since `point` without interruption. If so, locking
   * again returns the same log index.
   */
  async #holds(session: Session, point: Point): Promise<boolean> {
    try {
      const given = {
        ...this.#callOptions(),
        session,
        timeout: Math.max(this.#settings.deadline.leftMs(), MEMBER_QUERY_MS),
      };
      const now = await this.#host.hashTree.lock(given);
      return now.type === 'ok' && now.index === point.index;
    } catch (error) {
      this.#throwIfAborted();
      if (!(error instanceof HoldfastError)) throw error;
      return false;
    }
  }

  async #read(member: MemberStatus, point: Point): Promise<Reading> {
    const attempts = new Attempts();
    for (let round = 0; ; round++) {
      const reading = await this.#tryRead(member, point, attempts);
      if (reading !== undefined) {
        if (reading.type === 'read') this.#ready++;
        this.#report('hashing');
        return { member, ...reading };
      }
      if (!this.#settings.deadline.hasTimeLeft())
        return { member, type: 'behind', note: attempts.note };
      await this.#pause(round);
      this.#throwIfAborted();
    }
  }

  /** Tries to read a member's tree. Returns undefined when it must be tried again. */
  async #tryRead(
    { id }: MemberStatus,
    point: Point,
    attempts: Attempts,
  ): Promise<Compared | undefined> {
    try {
      // Read the applied index before the tree. If the index shows that the member has applied the
      // lock command, the tree that is read next must reflect that command.
      const status = await this.#host.members.status(id, this.#askDeadline());
      const { appliedIndex: applied, machines = [] } = status;
      const query = { type: 'treeHash', path: [] } as const;
      const reply = await this.#host.hashTree.ask(id, query, this.#askDeadline());
      attempts.failures = 0;
      if (reply.type === 'ok') {
        const { index, revision, keys, locked } = reply.state;
        if (index === point.index && locked) {
          const root = reply.result.hashes[0]?.hash ?? '';
          const unserved = machines.filter((one) => one.divergedAt).map(({ name }) => name);
          return { type: 'read', root, revision, keys, ...(unserved.length > 0 && { unserved }) };
        }
      }
      attempts.note =
        `it has applied index ${applied}, but the comparison is at ${point.index}: ` +
        'verify again once it has caught up';
      if (applied < point.index || reply.type === 'ongoing_update') return undefined;
      if (++attempts.unbuilt < MAX_UNBUILT) return undefined;
      // A correct replica begins to hash when it applies the command that locks the trees. This
      // replica has not, so it must have rejected the command, and its state differs.
      if (reply.type === 'ok')
        return { type: 'unlocked', note: 'its state differs: it rejected a committed entry' };
      return {
        type: 'behind',
        note: 'it has no hash tree for this index: its history was compacted. Verify again',
      };
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      this.#throwIfAborted();
      attempts.note = error.message;
      if (++attempts.failures < MAX_FAILURES) return undefined;
      return { type: 'unreachable', note: error.message };
    }
  }

  async #compare(point: Point, { readings, machines }: WithMachines): Promise<Verification> {
    const verdict = verdictOf(readings, this.#settings.from);
    if (verdict.diverged) this.#report('comparing');
    const members: VerifiedMember[] = [];
    for (const one of verdict.members)
      members.push(await this.#withDifferences(one, verdict.reference, point));
    const { index, revision } = point;
    return { index, revision, ...verdict, members, ...(machines && { machines }) };
  }

  /**
   * Lists the keys in which a member differs from `reference`, the member that it is compared with.
   */
  async #withDifferences(
    member: VerifiedMember,
    reference: string,
    { revision }: Point,
  ): Promise<VerifiedMember> {
    const { state, id, root, note } = member;
    // A diverged member with a `note` has the same keys as the reference, and differs in something
    // else, so there are no keys to list.
    if (state !== 'diverged' || root === undefined || note !== '' || id === reference)
      return member;
    const { hashTree } = this.#host;
    const all = this.#askDeadline(COMPARE_MS);
    const tree = (node: string): ComparedTree =>
      hashTree.compared(node, () => this.#askDeadline(), all);
    const { values } = this.#settings;
    const record = (node: string): ReadRecord => {
      return (key) => hashTree.record(node, { key, revision, values }, this.#askDeadline());
    };
    try {
      const found = await replicaDifferences(tree(reference), tree(id), this.#settings);
      const differences = await withRecords(found.differences, record(reference), record(id));
      return { ...member, ...found, differences };
    } catch (error) {
      this.#throwIfAborted();
      if (!(error instanceof HoldfastError)) throw error;
      return { ...member, note: `its differences could not be listed: ${error.message}` };
    }
  }

  #report(step: VerifyProgress['step']): void {
    this.#settings.progress({ step, ready: this.#ready, members: this.#members.length });
  }

  #askDeadline(timeoutMs = MEMBER_QUERY_MS): CallDeadline {
    return fixedDeadline(this.#host.members.environment, timeoutMs, this.#settings.deadline.signal);
  }

  #callOptions(): { readonly timeout: number; readonly signal?: AbortSignal } {
    const { signal, deadline } = this.#settings;
    const timeout = Math.ceil(deadline.leftMs());
    return signal === undefined ? { timeout } : { timeout, signal };
  }

  #pause(round: number): Promise<void> {
    const { signal } = this.#settings.deadline;
    return pause(backoffMs(POLL_BACKOFF, round), this.#host.members.environment, signal);
  }

  #throwIfAborted(): void {
    const { signal } = this.#settings.deadline;
    if (signal?.aborted === true) throw abortError(signal, 'the verification');
  }

  #throwIfOver(why: string, code: 'locked'): void {
    this.#throwIfAborted();
    if (!this.#settings.deadline.hasTimeLeft()) throw new HoldfastError(code, why);
  }
}

/** Counts the failed attempts to read one member's tree, and keeps the last reason. */
class Attempts {
  failures = 0;
  unbuilt = 0;
  note = '';
}
