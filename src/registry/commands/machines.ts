/** Commands and queries of users' state machines. */
import {
  finish,
  HoldfastError,
  invariant,
  isRefusal,
  limitFields,
  messageOf,
  oneLine,
  utf8ToByteString,
} from '../../base/index.ts';
import type { Act } from '../execution-context.ts';
import { type Guest, RefusedCall } from '../hosted-machines.ts';
import { refuse, show } from '../limit-checks.ts';
import { CommandKind, isInspection } from '../schema/machine-kinds.ts';
import { CALENDAR_LEVEL } from '../schema/timer-record.ts';
import { describeDivergence } from '../machine-digests.ts';
import type { RegistryState } from '../state.ts';
import { heapOfResults } from '../store/dedup-window.ts';
import type { ByteString } from '../schema/basics.ts';
import type { MachineCommand, MachineQuery, MachineReply } from '../schema/machine-types.ts';
import type { RegistryRefusal } from '../schema/types.ts';
import { DeadLetters } from './dead-letters.ts';
import { OpenCall } from './machine-call.ts';
import { GuestEvents } from './machine-events.ts';
import { fitsInMemory, mayGrow, refuseGrowth } from './machine-growth.ts';
import { GuestKeys, lengthOf } from './machine-keys.ts';
import { type LengthChange, refuseBeyondQuota } from './quotas.ts';
import { GuestTimers } from './machine-timers.ts';

/** Refusals are kept for repetitions, so what a machine throws is cut to this length. */
const MAX_MESSAGE_CHARS = 1000;

/** What a rejected command adds to the digest of its entry. Its changes are taken back. */
const REJECTED_DIGEST = 0x5bd1e995;

const SEE_STATUS = '`holdfast status` shows what the cluster waits for';

/** A machine that the log may use. */
interface MachineInForce {
  readonly guest: Guest;
  readonly version: number;
}

/**
 * The only place that decides whether a machine exists, and in which version. The record of the
 * machines in force says so, never the program, which may differ between replicas.
 */
function inForce(state: RegistryState, name: ByteString): MachineInForce | RegistryRefusal {
  const { guests } = state;
  const version = guests.inForce.versions.get(name);
  if (version === undefined) return refuseAbsent(state, name);
  const guest = guests.known.get(name);
  invariant(guest !== undefined, 'a replica has the machines in force', name);
  return { guest, version };
}

function refuseAbsent({ guests }: RegistryState, name: ByteString): RegistryRefusal {
  if (guests.dropped.has(name)) {
    const remedy = 'A new machine needs another name';
    return refuse('no-such-machine', `machine ${show(name)} was dropped. ${remedy}`);
  }
  const rule = 'it begins once every node was started with it';
  const text = `this cluster has no machine ${show(name)}: ${rule}. ${SEE_STATUS}`;
  return refuse('no-such-machine', text);
}

export function refuseUnlessInForce(
  state: RegistryState,
  name: ByteString,
): RegistryRefusal | undefined {
  return state.guests.inForce.versions.has(name) ? undefined : refuseAbsent(state, name);
}

/**
 * The machines that one command of a client has changed, and what they change in the registry. All
 * of it is kept, or nothing.
 */
export class OpenMachines {
  readonly #act: Act;
  readonly #guests: Guest[] = [];
  #keys: GuestKeys | undefined;
  #lastIndex: number;
  /** The heap of all machines before the command. */
  readonly #heapBefore: number;
  #events: GuestEvents | undefined;
  #timers: GuestTimers | undefined;
  #deadLetters: DeadLetters | undefined;

  constructor(act: Act, keys?: GuestKeys) {
    this.#act = act;
    this.#keys = keys;
    this.#lastIndex = act.state.guests.lastIndex;
    this.#heapBefore = act.state.guests.heapBytes;
  }

  /** The log index. Commands that share an entry, and some after them, get the next numbers. */
  nextIndex(): number {
    this.#lastIndex = Math.max(this.#act.index, this.#lastIndex + 1);
    return this.#lastIndex;
  }

  get keys(): GuestKeys {
    return (this.#keys ??= new GuestKeys(this.#act));
  }

  get events(): GuestEvents {
    return (this.#events ??= new GuestEvents(this.#act));
  }

  get timers(): GuestTimers {
    return (this.#timers ??= new GuestTimers(this.#act));
  }

  get deadLetters(): DeadLetters {
    return (this.#deadLetters ??= new DeadLetters(this.#act));
  }

  /** Has a machine carry out a command. After a refusal, `takeBack` must follow. */
  run(command: MachineCommand): Uint8Array | RegistryRefusal {
    const { state } = this.#act;
    const machine = inForce(state, command.machine);
    if ('code' in machine) return machine;
    const result = this.#call(machine, command);
    const isRejected = 'code' in result;
    state.guests.observer?.ran(command.machine, isRejected);
    noteDigest(this.#act, command.machine, machine.guest, isRejected);
    return result;
  }

  #call({ guest, version }: MachineInForce, command: MachineCommand): Uint8Array | RegistryRefusal {
    if (command.needs > version) {
      const rule = `this command needs version ${command.needs}, and ${version} is in force`;
      const text = `machine ${show(command.machine)}: ${rule}. ${SEE_STATUS}`;
      return refuse('wrong-version', text);
    }
    if (!this.#guests.includes(guest)) this.#guests.push(guest);
    const { bytes } = guest;
    try {
      const call = new OpenCall(this.#act, this, command.machine, version);
      const payload = guest.run(command.body, call);
      const growth = { from: bytes, to: guest.bytes };
      return (
        sizeFault(this.#act, command.machine, growth, payload) ??
        this.#checkMemory(command) ??
        payload
      );
    } catch (error) {
      const refusal = refusalOf(command.machine, error);
      this.#act.state.guests.observer?.threw(command.machine, error);
      return refusal;
    }
  }

  /** Returns a rejection if the command lets the state grow beyond its limit, in any way. */
  #checkMemory({ machine, body }: MachineCommand): RegistryRefusal | undefined {
    const { state, timerBytes = 0 } = this.#act;
    const added =
      (this.#keys?.addedBytes ?? 0) +
      (this.#timers?.addedBytes ?? 0) +
      (this.#deadLetters?.addedBytes ?? 0) +
      (this.#events?.addedBytes ?? 0);
    const growth = state.guests.heapBytes - this.#heapBefore + added - timerBytes;
    const isFailure = body[0] === CommandKind.failures;
    if (growth <= 0 || fitsInMemory(this.#act, added, isFailure)) return undefined;
    return refuseGrowth(`machine ${show(machine)}`);
  }

  /** The keys that machines have changed, with the lengths of their new values. */
  *lengthChanges(): Generator<LengthChange> {
    for (const [key, change] of this.#keys?.changed() ?? []) {
      yield { key, length: lengthOf(change) };
    }
  }

  /** Makes all changes, as part of the revision under way. */
  keep(): void {
    const { guests, level, date } = this.#act.state;
    guests.lastIndex = this.#lastIndex;
    if (level >= CALENDAR_LEVEL) guests.lastDate = date;
    for (const guest of this.#guests) guest.commit();
    this.#keys?.keep();
    this.#events?.keep();
    this.#timers?.keep();
    this.#deadLetters?.keep();
  }

  takeBack(): void {
    for (const guest of this.#guests) guest.takeBack();
  }
}

export function noteDigest(
  { state, index }: Act,
  machine: ByteString,
  { digest }: Guest,
  isRejected: boolean,
): void {
  if (digest === undefined || state.level < CALENDAR_LEVEL) return;
  state.guests.digests.note(machine, index, isRejected ? REJECTED_DIGEST : digest);
}

/** Returns a rejection if this replica does not serve the machine. It is never replicated. */
export function refuseDiverged(
  { guests }: RegistryState,
  machine: ByteString,
): RegistryRefusal | undefined {
  const index = guests.digests.diverged.get(machine);
  if (index === undefined) return undefined;
  return refuse('wrong-version', describeDivergence(machine, index));
}

/** Returns a refusal of a command that takes too much. One that frees memory is carried out. */
function sizeFault(
  act: Act,
  machine: ByteString,
  { from, to }: { readonly from: number; readonly to: number },
  { length }: Uint8Array,
): RegistryRefusal | undefined {
  const { maxMachineBytes, maxMachineResultBytes } = act.state.limits;
  if (to > from && !mayGrow(act)) return refuseGrowth(`machine ${show(machine)}`);
  if (to > from && to > maxMachineBytes) {
    const rule = `the limit is ${maxMachineBytes} (maxMachineBytes)`;
    return refuse(
      'state-full',
      `machine ${show(machine)} would take ${to} bytes: ${rule}`,
      limitFields('maxMachineBytes', maxMachineBytes),
    );
  }
  if (length <= maxMachineResultBytes) return undefined;
  const rule = `the limit is ${maxMachineResultBytes} (maxMachineResultBytes)`;
  return refuse(
    'too-large',
    `result of ${length} bytes from machine ${show(machine)}: ${rule}`,
    limitFields('maxMachineResultBytes', maxMachineResultBytes),
  );
}

/** Throws errors that the other replicas may not have met: then this one stops. */
export function refusalOf(machine: ByteString, error: unknown): RegistryRefusal {
  if (error instanceof RefusedCall) {
    const { code, message, fields } = error.refusal;
    return refuse(code, `machine ${show(machine)}: ${message}`, fields);
  }
  if (!isRefusal(error)) {
    const text = `machine ${show(machine)} threw: ${messageOf(error)}`;
    throw new HoldfastError('internal', text, { outcome: 'unknown', cause: error });
  }
  return refuse('invalid-command', `${show(machine)} threw: ${shown(error)}`);
}

/** Checks quotas and the memory for the result. Neither holds for the command of a timer. */
function checkOutcome(
  act: Act,
  open: OpenMachines,
  payload: Uint8Array,
): RegistryRefusal | undefined {
  const { state, timerBytes, keepsResult } = act;
  if (timerBytes !== undefined) return undefined;
  const rejection = finish(refuseBeyondQuota(state.store, () => open.lengthChanges()));
  if (rejection !== undefined || keepsResult !== true) return rejection;
  return state.budget.checkResult(heapOfResults(payload.length, 0));
}

export function callMachine(act: Act, command: MachineCommand): MachineReply | RegistryRefusal {
  const open = new OpenMachines(act);
  const payload = open.run(command);
  const result = 'code' in payload ? payload : (checkOutcome(act, open, payload) ?? payload);
  if ('code' in result) {
    open.takeBack();
    return result;
  }
  open.keep();
  return { type: 'machine', revision: act.state.commit(), payload: result };
}

export function askMachine(
  state: RegistryState,
  { machine: name, body }: MachineQuery,
): MachineReply | RegistryRefusal {
  const machine = inForce(state, name);
  if ('code' in machine) return machine;
  const rejection = isInspection(body) ? undefined : refuseDiverged(state, name);
  if (rejection !== undefined) return rejection;
  try {
    const payload = machine.guest.query(body);
    return { type: 'machine', revision: state.store.revision, payload };
  } catch (error) {
    return refuse('invalid-argument', `${show(name)} threw: ${shown(error)}`);
  }
}

function shown(error: unknown): ByteString {
  return utf8ToByteString(oneLine(messageOf(error), MAX_MESSAGE_CHARS));
}
