import { byteStringToUtf8 } from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import type { MachineCall, KeyChange } from '../hosted-machines.ts';
import { OWN_PROGRAM, type Caller } from '../machine-caller.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';
import type { ScheduleRule, TimerRecord } from '../schema/timer-record.ts';
import type { FencingToken, KeyView } from '../schema/types.ts';
import { GUEST, NODE } from '../store/rights.ts';
import type { DeadLetters } from './dead-letters.ts';
import type { MachineEventBuffer } from './machine-events.ts';
import type { MachineKeyChanges } from './machine-keys.ts';
import type { MachineTimerChanges } from './machine-timers.ts';

const ANONYMOUS: Caller = Object.freeze({ type: 'client', user: undefined });

/** Collects the changes that machines make to the registry during one command. */
interface OpenChanges {
  readonly keys: MachineKeyChanges;
  readonly events: MachineEventBuffer;
  readonly timers: MachineTimerChanges;
  readonly deadLetters: DeadLetters;
  nextIndex(): number;
}

/** The registry's services to a user's state machine while it applies one command. */
export class OpenCall implements MachineCall {
  readonly #context: ExecutionContext;
  readonly #open: OpenChanges;
  readonly #machine: ByteString;
  readonly version: number;
  readonly index: number;

  constructor(context: ExecutionContext, open: OpenChanges, machine: ByteString, version: number) {
    this.#context = context;
    this.#open = open;
    this.#machine = machine;
    this.version = version;
    this.index = open.nextIndex();
  }

  get term(): number {
    return this.#context.state.term;
  }

  get time(): number {
    return this.#context.state.store.time;
  }

  get date(): number {
    return this.#context.state.date;
  }

  get caller(): Caller {
    const { timer, login = GUEST, state } = this.#context;
    if (timer !== undefined) return timer;
    if (login <= NODE) return login === NODE ? OWN_PROGRAM : ANONYMOUS;
    const name = state.rights.records.users.get(state.rights.userOf(login) ?? GUEST)?.name;
    return { type: 'client', user: name && byteStringToUtf8(name) };
  }

  get level(): number {
    return this.#context.state.level;
  }

  get session(): SessionId {
    return this.#context.session;
  }

  find(key: ByteString): KeyView {
    return this.#open.keys.find(key);
  }

  change(change: KeyChange): void {
    this.#open.keys.change(change);
  }

  demand(lock: ByteString, token: FencingToken): void {
    this.#open.keys.demand(lock, token);
  }

  emit(topic: ByteString, event: ByteString): void {
    this.#open.events.emit(this.#machine, topic, event);
  }

  after(ms: number, body: Uint8Array): ByteString {
    return this.#open.timers.after(this.#machine, this.index, ms, body);
  }

  at(date: number, body: Uint8Array): ByteString {
    return this.#open.timers.at(this.#machine, this.index, date, body);
  }

  schedule(name: ByteString, rule: ScheduleRule, body: Uint8Array): void {
    this.#open.timers.schedule(this.#machine, name, rule, body);
  }

  addDeadLetter(id: ByteString, letter: TimerRecord): boolean {
    return this.#open.deadLetters.add(this.#machine, id, letter);
  }

  takeDeadLetter(id: ByteString): TimerRecord | undefined {
    return this.#open.deadLetters.take(this.#machine, id);
  }

  restoreTimer(id: ByteString, letter: TimerRecord): void {
    this.#open.timers.restore(this.#machine, id, letter);
  }

  cancel(timer: ByteString): boolean {
    return this.#open.timers.cancel(this.#machine, timer);
  }
}
