/** One node's metrics and log lines about users' state machines. */
import { byteStringToUtf8, messageOf, oneLine } from '../../base/index.ts';
import { gauge, LabelledCounter, type Metric } from '../../metrics/index.ts';
import type { Environment } from '../../node/index.ts';
import type { HostedObserver, MachineSize, TimerHeader } from '../../registry/index.ts';
import { effectWaitMs } from './status-report.ts';
import { callGuarded } from '../../system/index.ts';

/** The minimum interval between log lines for one kind of failure. */
const LOG_AGAIN_MS = 1_000;
const MAX_STACK_CHARS = 1_000;
/**
 * Matches stack frames in Holdfast's own `src/machine-state`, which do not help to locate the
 * user's bug.
 */
const OWN_FRAME = /[/\\]src[/\\]machine-state[/\\]/;

interface Logged {
  readonly atMs: number;
  leftOut: number;
}

export class MachineActivity implements HostedObserver {
  readonly #environment: Pick<Environment, 'log' | 'now' | 'date'>;
  /**
   * Returns whether this node leads. Only the leader logs failures, since all nodes apply the same
   * commands, and a restart replays them.
   */
  readonly #isLeader: () => boolean;
  readonly #commands: LabelledCounter;
  readonly #rejections: LabelledCounter;
  readonly #failedTimers: LabelledCounter;
  readonly #deadLetters: LabelledCounter;
  readonly #logged = new Map<string, Logged>();

  constructor(
    environment: Pick<Environment, 'log' | 'now' | 'date'>,
    names: readonly string[],
    isLeader: () => boolean,
  ) {
    this.#environment = environment;
    this.#isLeader = isLeader;
    const counter = (name: string, help: string): LabelledCounter =>
      new LabelledCounter(`holdfast_machine_${name}_total`, help, 'machine', names);
    this.#commands = counter('commands', 'Commands of a state machine, rejected ones included.');
    this.#rejections = counter('refusals', 'Commands that a state machine rejected.');
    this.#failedTimers = counter('failed_timers', 'Timers whose command was rejected.');
    this.#deadLetters = counter('new_dead_letters', 'Timers and effects that became dead letters.');
  }

  ran(machine: string, isRejected: boolean): void {
    this.#commands.add(machine);
    if (isRejected) this.#rejections.add(machine);
  }

  /**
   * Logs the stack of a `TypeError` or `ReferenceError`: it is likely a bug, and the calling client
   * does not receive the stack. Other errors count as deliberate rejections.
   */
  threw(machine: string, error: unknown): void {
    if (!(error instanceof TypeError || error instanceof ReferenceError)) return;
    const location = (): string | undefined =>
      callGuarded('a getter of an error', () => locationOf(error));
    this.#warn(`state machine ${machine} threw`, () => location() ?? messageOf(error));
  }

  timerLost(machine: string, why: string): void {
    this.#failedTimers.add(machine);
    this.#warn(
      'a timer was discarded, because its command failed',
      () => `${byteStringToUtf8(why)}. Remove the cause, and set the timer again`,
    );
  }

  timerPostponed(machine: string, why: string): void {
    this.#failedTimers.add(machine);
    this.#warn(
      'a timer is postponed',
      () => `${byteStringToUtf8(why)}. The timer is retried automatically`,
    );
  }

  deadLetter(machine: string, id: string, { isEffect, error = '' }: TimerHeader): void {
    this.#deadLetters.add(machine);
    if (!isEffect) this.#failedTimers.add(machine);
    const remedy = `See \`holdfast machine dead-letters ${machine}\``;
    const [name, why] = [byteStringToUtf8(id), byteStringToUtf8(error)];
    const what = isEffect ? 'effect' : 'timer';
    this.#warn(
      `state machine ${machine} has a dead letter`,
      () => `${what} ${name}: ${why}. ${remedy}`,
    );
  }

  migrates(machine: string, { version, error }: { version: number; error?: string }): void {
    if (error === undefined) {
      this.#environment.log(
        'info',
        `state machine ${machine} is migrating to version ${version}: calls wait`,
      );
    } else {
      const what = `state machine ${machine} cannot migrate to version ${version}`;
      const remedy =
        'The old version stays active. Correct `migrate`, then restart the nodes one at a time';
      this.#environment.log('warn', `${what}: ${error}. ${remedy}`);
    }
  }

  dateIsAhead(ms: number): void {
    const what = `the state machines' date is ${Math.round(ms / 1000)} s ahead of this clock`;
    const effect = 'schedules and timers with a date wait until the clock has caught up';
    const remedy = "Check the clocks: this one is behind, or an earlier leader's was ahead";
    const reset =
      'In the second case `holdfast machine reset-date` ends the wait, and scheduled runs that ' +
      'came early are repeated';
    this.#environment.log('warn', `${what}, so ${effect}. ${remedy}. ${reset}`);
  }

  diverged(message: string): void {
    this.#environment.log(this.#isLeader() ? 'error' : 'warn', message);
  }

  accepted(machine: string): void {
    const what = `a client accepted the diverged state of state machine ${machine}`;
    const effect = 'this node serves it again, unrepaired. `holdfast verify` compares the nodes';
    this.#environment.log('info', `${what} (\`holdfast machine accept\`): ${effect}`);
  }

  lacksProperties(machine: string, names: readonly string[]): void {
    const what = `the saved state of machine ${machine} has data in ${names.join(', ')}`;
    const remedy = 'declare the property in `state` again, then move or clear it in `migrate`';
    this.#environment.log(
      'warn',
      `${what}, which this code does not declare. The data is kept: ${remedy}`,
    );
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

  metrics(sizes: readonly MachineSize[]): readonly Metric[] {
    const of = (name: string, help: string, value: (size: MachineSize) => number): Metric => {
      const samples = sizes.map((size) => ({ labels: { machine: size.name }, value: value(size) }));
      return gauge(`holdfast_machine_${name}`, help, samples);
    };
    const date = this.#environment.date?.();
    return [
      of('bytes', 'The size of a state machine, as JSON.', ({ bytes }) => bytes),
      of('timers', 'Timers that a state machine has set.', ({ timers }) => timers),
      of('effects', 'Pending effects of a state machine.', ({ effects }) => effects),
      of('oldest_effect_seconds', 'The age of the oldest pending effect.', (size) => {
        return effectWaitMs(size, date) / 1000;
      }),
      of('dead_letters', 'Timers and effects that failed permanently.', (size) => size.deadLetters),
      of(
        'diverged',
        '1 if a machine has diverged here, so this node does not serve it.',
        (size) => {
          return Number(size.divergedAt !== undefined);
        },
      ),
      this.#commands,
      this.#rejections,
      this.#failedTimers,
      this.#deadLetters,
    ];
  }
}

/** The error and its stack down to `apply`, in one line. */
function locationOf(error: Error): string {
  // A write to a frozen object is wrapped in an explanatory error. The original is its cause.
  const { stack } = error.cause instanceof Error ? error.cause : error;
  // `stack` may not be a string: a state machine can assign anything to its error's properties.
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
