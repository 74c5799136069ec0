import type { Response } from '../../protocol/index.ts';
import { encodeQuery } from '../../registry/schema/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { Connection, SILENCE_MS } from './connection.ts';
import type { OpenEndpoint } from './link.ts';

/** The time between two checks. Most elections end sooner, and so cause no detour. */
const CHECK_MS = 1_000;
const PROBE_TIMEOUT_MS = 1_000;
/** Other errors, such as those of a removed or quarantined node, must reach its program. */
const CUT_OFF_CODES = new Set(['no-leader', 'no-quorum', 'not-leader', 'timeout']);

/** The other members of an embedded node's cluster. */
export interface OtherNodes {
  readonly addresses: () => readonly string[];
  readonly open: OpenEndpoint;
}

export interface DetourOptions extends OtherNodes {
  readonly environment: ClientEnvironment;
  readonly connectTimeoutMs: number;
  /** Returns the in-process connection to the program's own node. */
  readonly home: () => Connection | undefined;
  readonly arrival: () => void;
  /** Called when `Detour.connection` has changed, with the connection that was in use before. */
  readonly moved: (from: Connection | undefined) => void;
}

type Phase =
  | { readonly type: 'home' | 'searching' | 'closed' }
  | { readonly type: 'trying'; readonly other: Connection; readonly left: readonly string[] }
  | { readonly type: 'away'; readonly other: Connection };

/**
 * Carries the calls of a program through another node while its own node cannot reach the leader.
 * A linearizable read decides both ways, since it proves that a node has a leader and has caught
 * up.
 *
 *     home ──suspect──> searching ──own read fails──> trying ──other read succeeds──> away
 *                           ^───────────── the other node fails ──┴─────────────────────┘
 *
 * A successful read at the own node leads from every phase to `home`.
 */
export class Detour {
  readonly #options: DetourOptions;
  #phase: Phase = { type: 'home' };
  #cancelCheck: (() => void) | undefined;

  constructor(options: DetourOptions) {
    this.#options = options;
  }

  /** The connection to use in place of the own node's; undefined if there is none. */
  get connection(): Connection | undefined {
    return this.#phase.type === 'away' ? this.#phase.other : undefined;
  }

  /** Called when the node of a connection has lost its leader, or has failed to serve a call. */
  suspect(connection: Connection): void {
    if (connection === this.connection) this.#probeOther(connection);
    if (this.#phase.type !== 'home') return;
    this.#enter({ type: 'searching' });
    this.#checkLater();
  }

  close(): void {
    this.#cancelCheck?.();
    this.#enter({ type: 'closed' });
  }

  #enter(phase: Phase): void {
    const before = this.#phase;
    this.#phase = phase;
    if (phase.type === 'away') return this.#options.moved(this.#options.home());
    if (!('other' in before)) return;
    if (phase.type === 'closed') return before.other.close('the client is closed');
    if (before.type === 'away') this.#options.moved(before.other);
    before.other.retire();
  }

  #checkLater(): void {
    this.#cancelCheck = this.#options.environment.setTimer(CHECK_MS, () => {
      const [home, addresses] = [this.#options.home(), this.#options.addresses()];
      if (home === undefined || addresses.length === 0) return this.#enter({ type: 'home' });
      probe(home, (response) => {
        if (this.#phase.type === 'closed') return;
        const isCutOff = response?.type === 'error' && CUT_OFF_CODES.has(response.code);
        if (!isCutOff) return this.#enter({ type: 'home' });
        this.#checkLater();
        if (this.#phase.type === 'searching') this.#dial(addresses);
      });
    });
  }

  #dial([address, ...left]: readonly string[]): void {
    if (address === undefined) return this.#enter({ type: 'searching' });
    const other: Connection = new Connection({
      ...this.#options,
      address,
      silenceMs: SILENCE_MS,
      events: {
        opened: () => undefined,
        leader: () => this.#probeOther(other),
        closed: () => this.#probed(other, false),
        arrival: this.#options.arrival,
      },
    });
    this.#enter({ type: 'trying', other, left });
    other.connect();
  }

  #probeOther(other: Connection): void {
    if (other.isOpen) probe(other, (response) => this.#probed(other, response?.type === 'ok'));
  }

  #probed(other: Connection, serves: boolean): void {
    const phase = this.#phase;
    if (!('other' in phase) || phase.other !== other) return;
    if (!serves) this.#dial(phase.type === 'trying' ? phase.left : []);
    else if (phase.type === 'trying') this.#enter({ type: 'away', other });
  }
}

/** Reads through the leader. A node without one fails at once, and so logs no slow request. */
function probe(connection: Connection, done: (response?: Response) => void): void {
  const timeoutMs = connection.leader === '' ? 1 : PROBE_TIMEOUT_MS;
  const query = encodeQuery({ type: 'stats' });
  connection.send({
    request: (_, id) => ({ type: 'query', id, timeoutMs, consistency: 'linearizable', query }),
    response: done,
    lost: () => done(),
  });
}
