/** What one node counts and logs of users' state machines. */
import { byteStringToUtf8, messageOf, oneLine } from '../../base/index.ts';
import { gauge, LabelledCounter, type Metric } from '../../metrics/index.ts';
import type { Environment } from '../../node/index.ts';
import type { GuestObserver, GuestSize } from '../../registry/index.ts';
import { callGuarded } from '../../system/index.ts';

/** Failures of one kind are logged at most so often. */
const LOG_AGAIN_MS = 1_000;
const MAX_STACK_CHARS = 1_000;
/** The maps of a state check what they are given, which says nothing of the caller's mistake. */
const OWN_FRAME = /[/\\]src[/\\]machine[/\\]state[/\\]/;

interface Logged {
  readonly atMs: number;
  leftOut: number;
}

export class MachineActivity implements GuestObserver {
  readonly #environment: Pick<Environment, 'log' | 'now'>;
  /** Other nodes carry out the same commands, and a restarted one carries out old ones again. */
  readonly #isLeader: () => boolean;
  readonly #commands: LabelledCounter;
  readonly #refusals: LabelledCounter;
  readonly #failedTimers: LabelledCounter;
  readonly #logged = new Map<string, Logged>();

  constructor(
    environment: Pick<Environment, 'log' | 'now'>,
    names: readonly string[],
    isLeader: () => boolean,
  ) {
    this.#environment = environment;
    this.#isLeader = isLeader;
    const counter = (name: string, help: string): LabelledCounter =>
      new LabelledCounter(`holdfast_machine_${name}_total`, help, 'machine', names);
    this.#commands = counter('commands', 'Commands of a state machine, refused ones included.');
    this.#refusals = counter('refusals', 'Commands that a state machine refused.');
    this.#failedTimers = counter('failed_timers', 'Timers whose command was refused.');
  }

  ran(machine: string, isRefused: boolean): void {
    this.#commands.add(machine);
    if (isRefused) this.#refusals.add(machine);
  }

  /** What callers get names no line of `apply`. Other classes of errors are refusals on purpose. */
  threw(machine: string, error: unknown): void {
    if (!(error instanceof TypeError || error instanceof ReferenceError)) return;
    const place = (): string | undefined =>
      callGuarded('a getter of an error', () => placeOf(error));
    this.#warn(`machine ${machine} threw`, () => place() ?? messageOf(error));
  }

  timerFailed(machine: string, why: string): void {
    this.#failedTimers.add(machine);
    this.#warn('a timer is gone without effect', () => byteStringToUtf8(why));
  }

  timerPostponed(_machine: string, why: string): void {
    this.#warn('a timer is postponed', () => byteStringToUtf8(why));
  }

  #warn(event: string, describe: () => string): void {
    if (!this.#isLeader()) return;
    const now = this.#environment.now();
    const last = this.#logged.get(event);
    if (last !== undefined && now < last.atMs + LOG_AGAIN_MS) {
      last.leftOut++;
      return;
    }
    const more = last?.leftOut ? ` (${last.leftOut} more since the last line)` : '';
    this.#logged.set(event, { atMs: now, leftOut: 0 });
    this.#environment.log('warn', `${event}: ${describe()}${more}`);
  }

  metrics(sizes: readonly GuestSize[]): readonly Metric[] {
    const samples = (value: 'bytes' | 'timers' | 'effects') =>
      sizes.map((size) => ({ labels: { machine: size.name }, value: size[value] }));
    return [
      gauge('holdfast_machine_bytes', 'The size of a state machine, as JSON.', samples('bytes')),
      gauge('holdfast_machine_timers', 'Timers that a state machine has set.', samples('timers')),
      gauge('holdfast_machine_effects', 'Effects that are not done yet.', samples('effects')),
      this.#commands,
      this.#refusals,
      this.#failedTimers,
    ];
  }
}

/** The error and where it was thrown: the stack as far as `apply`, in one line. */
function placeOf(error: Error): string {
  // A change of a frozen object is explained by an error that has JavaScript's own as its cause.
  const { stack } = error.cause instanceof Error ? error.cause : error;
  // A machine may have assigned any data to the properties of its error.
  const frames = messageOf(stack)
    .split('\n')
    .filter((line) => /^\s+at /.test(line));
  const end = frames.findIndex((line) => /\bapply\]? \(/.test(line)) + 1;
  const shown = end === 0 ? frames : frames.slice(0, end);
  const theirs = shown.filter((line) => !OWN_FRAME.test(line)).map((line) => line.trim());
  return oneLine(
    [`${messageOf(error.name)}: ${messageOf(error)}`, ...theirs].join(' '),
    MAX_STACK_CHARS,
  );
}
