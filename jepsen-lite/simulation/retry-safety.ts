/**
 * Checks the sequence-numbered commands of one client, and the results that nodes return for them.
 * It needs no workload, so it notices a command that ran twice even if no history would show it.
 */
import type { Response } from '../../src/protocol/index.ts';
import {
  BARE_HEADER,
  decodeCommand,
  decodeResult,
  encodeCommand,
  openedIn,
  splitResults,
  type RegistryResult,
} from '../../src/registry/schema/index.ts';
import type { DecodedCommand } from '../../src/registry/schema/codec/command.ts';
import type { Violations } from './violations.ts';

/** The registry returns these errors without consulting, or updating, its deduplication cache. */
const NOT_KEPT: ReadonlySet<string> = new Set([
  'session-expired',
  'sequence-too-old',
  'overloaded',
  'not-logged-in',
]);

interface NumberedCommand {
  readonly bytes: Uint8Array;
  /** The cached result, once a node has returned it. */
  result?: string;
}

interface SessionRecord {
  /** The highest sequence number whose result the client has acknowledged. */
  acknowledged: number;
  readonly commands: Map<number, NumberedCommand>;
}

/** A command that was sent alone, or as a part of a batch. */
export interface SentPart extends DecodedCommand {
  readonly bytes: Uint8Array;
}

export function partsOf(command: Uint8Array): readonly SentPart[] {
  const whole = partOf(command);
  return whole.command.type === 'joined' ? whole.command.commands.map(partOf) : [whole];
}

function partOf(bytes: Uint8Array): SentPart {
  return { ...decodeCommand(bytes), bytes };
}

/** Returns the result of each part; undefined where the response had no space for it. */
export function resultsOf(
  parts: readonly SentPart[],
  payload: Uint8Array,
): (RegistryResult | undefined)[] {
  return splitResults(payload, parts.length).map((bytes, at) => {
    const { command, header } = parts[at]!;
    return bytes.length === 0 ? undefined : decodeResult(bytes, { command, node: header.node });
  });
}

/** Whether the part is a no-op that takes the number of a write which its client has abandoned. */
function isTombstone({ header, command }: SentPart): boolean {
  if (header.after === undefined || command.type !== 'txn') return false;
  return command.compares.length + command.success.length + command.failure.length === 0;
}

/** What all attempts of a command share. The header of an ordered one changes between them. */
function contentOf({ header, command, bytes }: SentPart): Uint8Array {
  return header.after === undefined ? bytes : encodeCommand(BARE_HEADER, command).slice();
}

/** Only summaries are compared: the cluster's level decides how much of a result is encoded. */
function summaryOf(result: RegistryResult): string {
  return result.type === 'error' ? result.code : `${result.type} at revision ${result.revision}`;
}

export class RetrySafety {
  readonly #violations: Violations;
  readonly #sessions = new Map<number, SessionRecord>();
  /** The results of opening commands, with their sessions, by ticket id. */
  readonly #openings = new Map<string, string>();

  constructor(violations: Violations) {
    this.#violations = violations;
  }

  /**
   * Checks that the client uses each sequence number for one command only, and never resends one
   * that it has acknowledged.
   */
  sent(parts: readonly SentPart[]): void {
    for (const part of parts) {
      const { session: id, sequence, acknowledged } = part.header;
      if (sequence === 0) continue;
      const session = this.#sessions.get(id) ?? { acknowledged: 0, commands: new Map() };
      this.#sessions.set(id, session);
      if (sequence <= session.acknowledged && !isTombstone(part))
        this.#report(part, 'was sent after it was acknowledged');
      session.acknowledged = Math.max(session.acknowledged, acknowledged);
      if (isTombstone(part)) continue;
      const bytes = contentOf(part);
      const first = session.commands.get(sequence);
      if (first === undefined) session.commands.set(sequence, { bytes });
      else if (Buffer.compare(first.bytes, bytes) !== 0) {
        this.#report(part, 'has the number of another command');
      }
    }
  }

  /**
   * Checks that every retry of a command gets the same result, until the client has acknowledged
   * it.
   */
  responded(parts: readonly SentPart[], response: Response): void {
    if (response.type !== 'ok') return;
    resultsOf(parts, response.payload).forEach((result, at) => {
      const part = parts[at]!;
      if (result === undefined) return;
      if (part.header.sequence > 0) this.#check(part, result);
      else if (part.header.opening) this.#checkOpening(part, openedIn(response.payload), result);
    });
  }

  /**
   * Whether a node has returned a result that it caches, so that a duplicate of the command must
   * have no effect.
   */
  isDone({ header }: SentPart): boolean {
    if (header.opening) return this.#openings.has(header.opening.ticket.id);
    return this.#sessions.get(header.session)?.commands.get(header.sequence)?.result !== undefined;
  }

  /** Whether the client has sent a command in this session. */
  hasUsed(session: number): boolean {
    return this.#sessions.has(session);
  }

  /** Checks that all attempts with one ticket are executed in one session, with one result. */
  #checkOpening(part: SentPart, session: number | undefined, result: RegistryResult): void {
    if (session === undefined || (result.type === 'error' && NOT_KEPT.has(result.code))) return;
    if (!this.#sessions.has(session))
      this.#sessions.set(session, { acknowledged: 0, commands: new Map() });
    const { id } = part.header.opening!.ticket;
    const text = `${summaryOf(result)} in session ${session}`;
    const first = this.#openings.get(id) ?? text;
    this.#openings.set(id, first);
    if (first === text) return;
    const what = `an opening ${part.command.type} returned ${first}, and then ${text}`;
    this.#violations.report('exactly-once', what);
  }

  #check(part: SentPart, result: RegistryResult): void {
    if (isTombstone(part)) return;
    const { header } = part;
    const session = this.#sessions.get(header.session)!;
    if (result.type === 'error' && NOT_KEPT.has(result.code)) {
      const isEarly = result.code === 'sequence-too-old' && header.sequence > session.acknowledged;
      if (isEarly && result.fields?.reason !== 'out-of-order')
        this.#report(part, 'was rejected as acknowledged, which it was not');
      return;
    }
    const text = summaryOf(result);
    const command = session.commands.get(header.sequence)!;
    command.result ??= text;
    if (command.result !== text) this.#report(part, `returned ${command.result}, and then ${text}`);
  }

  #report({ header, command }: SentPart, what: string): void {
    const name = `${command.type} number ${header.sequence} of session ${header.session}`;
    this.#violations.report('exactly-once', `${name} ${what}`);
  }
}
