import type { Response } from '../../protocol/index.ts';
import { encodeQuery } from '../../registry/schema/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { Connection, SILENCE_MS } from './connection.ts';
import type { OpenEndpoint } from './link.ts';

/** The time between two checks. Most elections end sooner, and so cause no detour. */
const CHECK_MS = 1_000;
const PROBE_TIMEOUT_MS = 1_000;
/** How much later than another node the own one may begin to serve, as after an election. */
const GRACE_MS = 500;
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
  /** Returns the age of the oldest pending call; negative if there is none. */
  readonly waitedMs: () => number;
  readonly arrival: () => void;
  /** Called when `Detour.connection` has changed, with the connection that was in use before. */
  readonly moved: (from: Connection | undefined) => void;
}

type Phase =
  | { readonly type: 'home' | 'observing' | 'closed' }
  | { readonly type: 'trying'; readonly other: Connection; readonly left: readonly string[] }
  | { readonly type: 'away'; readonly other: Connection };

/**
 * Carries the calls of a program through another node while its own node cannot reach the leader.
 * A linearizable read decides both ways, since it proves that a node has a leader and has caught
 * up.
 *
 *     home ──observe──> observing ──own read fails──> trying ──only the other serves──> away
 *                           ^─── the other node fails ───┴───────────────────────────────┘
 *
 * The own node is read only while it has no leader, a call is late, or a detour has begun. A
 * successful read there leads from every phase to `home`.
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

  /** Called for each request, and when the own node has lost its leader. */
  observe(): void {
    if (this.#phase.type !== 'home') return;
    this.#enter({ type: 'observing' });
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
    this.#cancelCheck = this.#options.environment.setTimer(CHECK_MS, () => this.#check());
  }

  #check(): void {
    const [home, waitedMs] = [this.#options.home(), this.#options.waitedMs()];
    if (this.#phase.type === 'observing' && home?.leader !== '' && waitedMs < CHECK_MS / 2) {
      return waitedMs < 0 ? this.#enter({ type: 'home' }) : this.#checkLater();
    }
    const addresses = this.#options.addresses();
    if (home === undefined || addresses.length === 0) return this.#enter({ type: 'home' });
    if (this.connection !== undefined) this.#probeOther(this.connection);
    probe(home, (response) => {
      if (this.#phase.type === 'closed') return;
      if (!isCutOff(response)) return this.#enter({ type: 'home' });
      this.#checkLater();
      // The leader comes last, since the link to it is the one that has failed.
      const { leader } = home;
      const rank = (address: string): number => Number(address === leader);
      if (this.#phase.type === 'observing')
        this.#dial(addresses.toSorted((a, b) => rank(a) - rank(b)));
    });
  }

  #dial([address, ...left]: readonly string[]): void {
    if (address === undefined) return this.#enter({ type: 'observing' });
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
    if (!serves) return this.#dial(phase.type === 'trying' ? phase.left : []);
    const home = this.#options.home();
    if (phase.type === 'away' || home === undefined) return;
    const decide = (response?: Response): void => {
      if (this.#phase !== phase) return;
      this.#enter(isCutOff(response) ? { type: 'away', other } : { type: 'observing' });
    };
    probe(home, decide, GRACE_MS);
  }
}

function isCutOff(response: Response | undefined): boolean {
  return response?.type === 'error' && CUT_OFF_CODES.has(response.code);
}

/** Reads through the leader. By default a node without one fails at once, and so logs nothing. */
function probe(
  connection: Connection,
  done: (response?: Response) => void,
  timeoutMs: number = connection.leader === '' ? 1 : PROBE_TIMEOUT_MS,
): void {
  const query = encodeQuery({ type: 'stats' });
  connection.send({
    request: (_, id) => ({ type: 'query', id, timeoutMs, consistency: 'linearizable', query }),
    response: done,
    lost: () => done(),
  });
}
