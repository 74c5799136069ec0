/**
 * A `SessionKeeper` holds a session open for as long as possible, and reads its notices. Notices
 * arrive in order. So at the end it monitors and erases a sentinel entry, whose notice shows that
 * all earlier notices were read.
 */
import type { Session, Table } from '../../src/client/index.ts';
import { inBackground, type Background } from './background.ts';
import { openSession } from './session-use.ts';
import type { WorkloadContext } from './workload.ts';

const POLL_INTERVAL_MS = 100;
const MAX_POLLS = 200;

export class SessionKeeper {
  readonly session: Session;
  readonly #reading: Background;
  readonly #reported = new Set<number>();

  private constructor(context: WorkloadContext, session: Session) {
    this.session = session;
    this.#reading = inBackground(context, (signal) => this.#read(context, signal));
  }

  static async open(context: WorkloadContext): Promise<SessionKeeper | undefined> {
    const session = await openSession(context, { keepAlive: true, trapExits: true });
    return session === undefined ? undefined : new SessionKeeper(context, session);
  }

  /** Whether the session has ended, so that no further notices arrive. */
  get isOver(): boolean {
    return this.session.signal.aborted;
  }

  stop(): Promise<void> {
    return this.#reading.stop();
  }

  /**
   * Whether the session has read every notice, or had enough time for that; false if that is
   * unknown.
   */
  async hasReadAll(context: WorkloadContext, table: Table): Promise<boolean> {
    if (this.isOver) return false;
    const key = `sentinel/${this.session.id}`;
    const value = { table: table.name };
    const stored = await context.invoke(
      'store',
      { key, value },
      () => table.store(key, ''),
      () => ({
        output: { stored: true },
      }),
    );
    const edge = { ...value, type: 'monitor', peer: this.session.id };
    const connection = await context.invoke(
      'connect',
      { key, value: edge },
      () => table.connect('monitor', this.session, key),
      ({ id }) => ({ output: id }),
    );
    const erased = await context.invoke('erase', { key, value }, async () => {
      await table.erase(key);
      return true;
    });
    if (stored === undefined || connection === undefined || erased === undefined) return false;
    for (let poll = 0; poll < MAX_POLLS && !this.isOver; poll++) {
      if (this.#reported.has(connection.id)) return true;
      await context.pause(POLL_INTERVAL_MS);
    }
    // After this much time without faults, no notice is still in transit.
    return !this.isOver;
  }

  async #read(context: WorkloadContext, signal: AbortSignal): Promise<void> {
    const { id: session } = this.session;
    for await (const notice of context.registry.notices({ session: this.session, signal })) {
      const { type, connection, reason, revision, table } = notice;
      this.#reported.add(connection.id);
      const value = { table, connection: connection.id, session };
      context.note('notice', { key: connection.key, value, output: { type, reason }, revision });
    }
  }
}
