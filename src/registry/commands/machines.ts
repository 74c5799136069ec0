/** Commands and queries of users' state machines. */
import {
  finish,
  HoldfastError,
  invariant,
  isRejection,
  limitFields,
  messageOf,
  oneLine,
  supports,
  utf8ToByteString,
} from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import type { HostedMachine } from '../hosted-machines.ts';
import { RejectedCall } from '../machine-caller.ts';
import type { HostedState } from '../hosted-state.ts';
import { registryError, show } from '../limit-checks.ts';
import { CommandKind, isInspection } from '../schema/machine-kinds.ts';
import type { RegistryState } from '../state.ts';
import { heapOfResults } from '../store/dedup-window.ts';
import type { ByteString } from '../schema/basics.ts';
import type { MachineCommand, MachineQuery, MachineReply } from '../schema/machine-types.ts';
import type { RegistryError } from '../schema/types.ts';
import { DeadLetters } from './dead-letters.ts';
import { jobsCall, jobsNamed, queuePermission, resultOrRejection } from './jobs.ts';
import { OpenCall } from './machine-call.ts';
import { MachineEventBuffer } from './machine-events.ts';
import { fitsInMemory, mayGrow, growthError } from './machine-growth.ts';
import { MachineKeyChanges, lengthOf } from './machine-keys.ts';
import { type LengthChange, checkQuota } from './quotas.ts';
import { MachineTimerChanges } from './machine-timers.ts';

/** The maximum length of a machine's error message. It is bounded because sessions cache errors. */
const MAX_MESSAGE_CHARS = 1000;

/** The digest that stands for a rejected machine command, whose changes are rolled back. */
const REJECTED_DIGEST = 0x5bd1e995;

const SEE_STATUS = '`holdfast status` shows what the cluster waits for';

/** An active hosted state machine, with the version that the cluster uses. */
interface ActiveMachine {
  readonly hosted: HostedMachine;
  readonly version: number;
}

/**
 * Returns an active machine with its version, or an error. Whether a machine exists is decided by
 * the replicated record of active machines, never by the program, which may differ between
 * replicas.
 */
function activeMachine(state: RegistryState, name: ByteString): ActiveMachine | RegistryError {
  const { machines } = state;
  const version = machines.inForce.versions.get(name);
  if (version === undefined) return absentError(state, name);
  const hosted = machines.known.get(name);
  invariant(hosted !== undefined, 'a replica has the active machines', name);
  return { hosted, version };
}

function absentError({ machines }: RegistryState, name: ByteString): RegistryError {
  if (machines.dropped.has(name)) {
    const remedy = 'A new machine needs another name';
    return registryError('no-such-machine', `machine ${show(name)} was dropped. ${remedy}`);
  }
  const rule = 'it begins once every node was started with it';
  const text = `this cluster has no machine ${show(name)}: ${rule}. ${SEE_STATUS}`;
  return registryError('no-such-machine', text);
}

export function checkActive(state: RegistryState, name: ByteString): RegistryError | undefined {
  return state.machines.inForce.versions.has(name) ? undefined : absentError(state, name);
}

/**
 * The machines that one client command has changed, and their changes to the registry. These are
 * committed or rolled back together.
 */
export class OpenMachines {
  readonly #context: ExecutionContext;
  readonly #machines: HostedState[] = [];
  #keys: MachineKeyChanges | undefined;
  #lastIndex: number;
  /** The heap bytes of all machines before the command. */
  readonly #heapBefore: number;
  #events: MachineEventBuffer | undefined;
  #timers: MachineTimerChanges | undefined;
  #deadLetters: DeadLetters | undefined;

  constructor(context: ExecutionContext, keys?: MachineKeyChanges) {
    this.#context = context;
    this.#keys = keys;
    this.#lastIndex = context.state.machines.lastIndex;
    this.#heapBefore = context.state.machines.heapBytes;
  }

  /**
   * Returns a unique index for a machine command: the log index, or the next unused number when
   * several commands have shared a log entry.
   */
  nextIndex(): number {
    this.#lastIndex = Math.max(this.#context.index, this.#lastIndex + 1);
    return this.#lastIndex;
  }

  get keys(): MachineKeyChanges {
    return (this.#keys ??= new MachineKeyChanges(this.#context));
  }

  get events(): MachineEventBuffer {
    return (this.#events ??= new MachineEventBuffer(this.#context));
  }

  get timers(): MachineTimerChanges {
    return (this.#timers ??= new MachineTimerChanges(this.#context));
  }

  get deadLetters(): DeadLetters {
    return (this.#deadLetters ??= new DeadLetters(this.#context));
  }

  /** Runs a command on a machine. After an error, the caller must call `rollBack`. */
  run(command: MachineCommand): Uint8Array | RegistryError {
    const { state } = this.#context;
    const jobs = jobsNamed(state, command.machine);
    if (jobs !== undefined) {
      if (!this.#machines.includes(jobs)) this.#machines.push(jobs);
      return resultOrRejection(() => jobs.run(command.body, jobsCall(this.#context, this)));
    }
    const machine = activeMachine(state, command.machine);
    if ('code' in machine) return machine;
    const result = this.#call(machine, command);
    const isRejected = 'code' in result;
    state.machines.observer?.ran(command.machine, isRejected);
    noteDigest(this.#context, command.machine, machine.hosted, isRejected);
    return result;
  }

  #call({ hosted, version }: ActiveMachine, command: MachineCommand): Uint8Array | RegistryError {
    if (command.needs > version) {
      const rule = `this command needs version ${command.needs}, and ${version} is in force`;
      const text = `machine ${show(command.machine)}: ${rule}. ${SEE_STATUS}`;
      return registryError('wrong-version', text);
    }
    if (!this.#machines.includes(hosted)) this.#machines.push(hosted);
    const { bytes } = hosted;
    try {
      const call = new OpenCall(this.#context, this, command.machine, version);
      const payload = hosted.run(command.body, call);
      const growth = { from: bytes, to: hosted.bytes };
      return (
        sizeFault(this.#context, command.machine, growth, payload) ??
        this.#checkMemory(command) ??
        payload
      );
    } catch (error) {
      const rejection = rejectionOf(command.machine, error);
      this.#context.state.machines.observer?.threw(command.machine, error);
      return rejection;
    }
  }

  /** Returns a rejection if the command lets the state grow beyond its limit, in any way. */
  #checkMemory({ machine, body }: MachineCommand): RegistryError | undefined {
    const { state, timerBytes = 0 } = this.#context;
    const added =
      (this.#keys?.addedBytes ?? 0) +
      (this.#timers?.addedBytes ?? 0) +
      (this.#deadLetters?.addedBytes ?? 0) +
      (this.#events?.addedBytes ?? 0);
    const growth = state.machines.heapBytes - this.#heapBefore + added - timerBytes;
    const isFailure = body[0] === CommandKind.failures;
    if (growth <= 0 || fitsInMemory(this.#context, added, isFailure)) return undefined;
    return growthError(`machine ${show(machine)}`);
  }

  /** The keys that machines have changed, with the lengths of their new values. */
  *lengthChanges(): Generator<LengthChange> {
    for (const [key, change] of this.#keys?.changed() ?? []) {
      yield { key, length: lengthOf(change) };
    }
  }

  /** Commits all changes, as part of the pending revision. */
  keep(): void {
    const { machines, level, date } = this.#context.state;
    machines.lastIndex = this.#lastIndex;
    if (supports(level, 'schedules')) machines.lastDate = date;
    for (const hosted of this.#machines) hosted.commit();
    this.#keys?.keep();
    this.#events?.keep();
    this.#timers?.keep();
    this.#deadLetters?.keep();
  }

  rollBack(): void {
    for (const hosted of this.#machines) hosted.rollBack();
  }
}

export function noteDigest(
  { state, index }: ExecutionContext,
  machine: ByteString,
  { digest }: HostedMachine,
  isRejected: boolean,
): void {
  if (digest === undefined || !supports(state.level, 'machineDigests')) return;
  state.machines.digests.note(machine, index, isRejected ? REJECTED_DIGEST : digest, state.level);
}

/**
 * Returns a rejection if this replica's machine has diverged from the leader's. The rejection is
 * local to this replica, and never the result of a log entry.
 */
export function checkNotDiverged(
  { machines: { digests }, level }: RegistryState,
  machine: ByteString,
): RegistryError | undefined {
  if (!digests.diverged.has(machine)) return undefined;
  return registryError('wrong-version', digests.describe(machine, level));
}

/** Returns an error if the machine or its result gets too large. A machine may always shrink. */
function sizeFault(
  context: ExecutionContext,
  machine: ByteString,
  { from, to }: { readonly from: number; readonly to: number },
  { length }: Uint8Array,
): RegistryError | undefined {
  const { maxMachineBytes, maxMachineResultBytes } = context.state.limits;
  if (to > from && !mayGrow(context)) return growthError(`machine ${show(machine)}`);
  if (to > from && to > maxMachineBytes) {
    const rule = `the limit is ${maxMachineBytes} (maxMachineBytes)`;
    return registryError(
      'state-full',
      `machine ${show(machine)} would take ${to} bytes: ${rule}`,
      limitFields('maxMachineBytes', maxMachineBytes),
    );
  }
  if (length <= maxMachineResultBytes) return undefined;
  const rule = `the limit is ${maxMachineResultBytes} (maxMachineResultBytes)`;
  return registryError(
    'too-large',
    `result of ${length} bytes from machine ${show(machine)}: ${rule}`,
    limitFields('maxMachineResultBytes', maxMachineResultBytes),
  );
}

/**
 * Converts a machine's exception to an error result. If the exception may be nondeterministic, so
 * that other replicas may not have had it, throws instead, which stops this replica.
 */
export function rejectionOf(machine: ByteString, error: unknown): RegistryError {
  if (error instanceof RejectedCall) {
    const { code, message, fields } = error.rejection;
    return registryError(code, `machine ${show(machine)}: ${message}`, fields);
  }
  if (!isRejection(error)) {
    const text = `machine ${show(machine)} threw: ${messageOf(error)}`;
    throw new HoldfastError('internal', text, { outcome: 'unknown', cause: error });
  }
  return registryError('invalid-command', `${show(machine)} threw: ${shown(error)}`);
}

/** Checks quotas, and that there is memory to cache the result. A timer's command is exempt. */
function checkOutcome(
  context: ExecutionContext,
  open: OpenMachines,
  payload: Uint8Array,
): RegistryError | undefined {
  const { state, timerBytes, keepsResult } = context;
  if (timerBytes !== undefined) return undefined;
  const rejection = finish(checkQuota(state.store, () => open.lengthChanges()));
  if (rejection !== undefined || keepsResult !== true) return rejection;
  return state.budget.checkResult(heapOfResults(payload.length, 0));
}

export function callMachine(
  context: ExecutionContext,
  command: MachineCommand,
): MachineReply | RegistryError {
  const open = new OpenMachines(context);
  const payload = open.run(command);
  const result = 'code' in payload ? payload : (checkOutcome(context, open, payload) ?? payload);
  if ('code' in result) {
    open.rollBack();
    return result;
  }
  open.keep();
  return { type: 'machine', revision: context.state.commit(), payload: result };
}

export function askMachine(
  state: RegistryState,
  { machine: name, body }: MachineQuery,
  login: number,
): MachineReply | RegistryError {
  const jobs = jobsNamed(state, name);
  if (jobs !== undefined) {
    const denial = queuePermission(state, login);
    const payload = resultOrRejection(() => jobs.query(body, state.level, denial));
    return 'code' in payload
      ? payload
      : { type: 'machine', revision: state.store.revision, payload };
  }
  const { machines } = state;
  const isInitial = machines.queriesUnused && machines.isUnused(name);
  const absent = isInitial ? undefined : checkActive(state, name);
  if (absent !== undefined) return absent;
  const rejection = isInspection(body) ? undefined : checkNotDiverged(state, name);
  if (rejection !== undefined) return rejection;
  try {
    const payload = machines.known.get(name)!.query(body);
    return { type: 'machine', revision: state.store.revision, payload };
  } catch (error) {
    return registryError('invalid-argument', `${show(name)} threw: ${shown(error)}`);
  }
}

function shown(error: unknown): ByteString {
  return utf8ToByteString(oneLine(messageOf(error), MAX_MESSAGE_CHARS));
}
