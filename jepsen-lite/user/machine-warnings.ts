/**
 * Collects, over all runs, what is suspicious about a user's machines but may be intended, and what
 * the runs never executed. It is named beside the result, and does not prevent a pass.
 */
import { byteStringToUtf8, messageOf, oneLine } from '../../src/base/index.ts';
import { isResumable, type StateMachine } from '../../src/node/index.ts';
import type { Caller } from '../../src/registry/index.ts';
import type { Use } from '../explain/ambient/watched-call.ts';
import type { HostedObserver } from '../explain/hosted-log.ts';

/** At most this many warnings of each kind are named. */
const MAX_NAMED = 5;
const MAX_ERROR_CHARS = 200;
/** Matches stack frames of Holdfast itself, which do not help to locate the user's bug. */
const OWN_FRAME = /[/\\](src[/\\](machine|machine-state|registry)|bundle)[/\\]/;
export const NO_RESUME =
  'not tested: appliedIndex, and a state that outlasts a restart. Each start gets a new machine';

export class MachineWarnings {
  readonly #harmless: readonly string[];
  /** The first error of each line of code. */
  readonly #errors = new Map<string, string>();
  readonly #runtimeUses = new Set<string>();
  readonly #setTimers = new Set<string>();
  readonly #firedTimers = new Set<string>();
  /** For the timers whose commands threw, the first error; undefined once one has succeeded. */
  readonly #timerErrors = new Map<string, string | undefined>();
  /** For each machine, the newest version with a migration, and the newest that a run reached. */
  readonly #migrations = new Map<string, number>();
  readonly #migrated = new Map<string, number>();
  #hasAppliedIndex = false;

  constructor(harmless: readonly string[] = []) {
    this.#harmless = harmless;
  }

  observerOf(machine: string): HostedObserver {
    const timer = (schedule: string | undefined): string =>
      `${schedule === undefined ? 'any timer' : `the schedule ${schedule}`} of machine ${machine}`;
    const timerOf = (caller: Caller): string => timer('name' in caller ? caller.name : undefined);
    return {
      called: (name, [first]) => {
        if (name === 'schedule') this.#setTimers.add(timer(byteStringToUtf8(first as string)));
        if (name === 'after' || name === 'at') this.#setTimers.add(timer(undefined));
      },
      ran: (caller) => {
        if ('due' in caller) this.#firedTimers.add(timerOf(caller));
      },
      returned: (caller) => {
        if ('due' in caller) this.#timerErrors.set(timerOf(caller), undefined);
      },
      threw: (error, caller) => {
        this.#threw(machine, error);
        if (!('due' in caller) || this.#timerErrors.has(timerOf(caller))) return;
        this.#timerErrors.set(timerOf(caller), oneLine(messageOf(error), MAX_ERROR_CHARS));
      },
      hasMigrations: (versions) => raise(this.#migrations, machine, Math.max(0, ...versions)),
      migrates: (_, to) => raise(this.#migrated, machine, to),
    };
  }

  /** As in a node's log, other errors count as deliberate rejections. */
  #threw(machine: string, error: unknown): void {
    if (!(error instanceof TypeError || error instanceof ReferenceError)) return;
    // A write to a frozen object is wrapped in an explanatory error. The original is its cause.
    const { stack } = error.cause instanceof Error ? error.cause : error;
    const frames = messageOf(stack).match(/^\s+at .*:\d+\)?$/gm) ?? [];
    const site = frames.find((frame) => !OWN_FRAME.test(frame))?.trim() ?? '';
    if (this.#errors.has(machine + site)) return;
    const text = `${error.name}: ${oneLine(messageOf(error), MAX_ERROR_CHARS)} ${site}`.trim();
    this.#errors.set(machine + site, `apply of machine ${machine} threw, likely by a bug: ${text}`);
  }

  /** Takes a machine in place of the registry. */
  started(machine: StateMachine): void {
    this.#hasAppliedIndex ||= isResumable(machine);
  }

  used(uses: readonly Use[]): void {
    for (const { kind, name, text } of uses) {
      if (kind !== 'runtime' || this.#harmless.includes(name)) continue;
      this.#runtimeUses.add(`${text}, whose result may differ between releases of Node.js`);
    }
  }

  get lines(): readonly string[] {
    const unfired = [...this.#setTimers].filter((timer) => !this.#firedTimers.has(timer));
    const kinds = [
      this.#hasAppliedIndex ? [NO_RESUME] : [],
      [...this.#errors.values()],
      [...this.#runtimeUses],
      unfired.map((timer) => `no run fired ${timer}, so its command is not tested`),
      [...this.#timerErrors].flatMap(([timer, error]) =>
        error === undefined ? [] : `no command of ${timer} succeeded: ${error}`,
      ),
      [...this.#migrations].flatMap(([machine, version]) =>
        version <= (this.#migrated.get(machine) ?? 0)
          ? []
          : `no run migrated machine ${machine} to version ${version}: give \`earlier\``,
      ),
    ];
    return kinds.flatMap((lines) => lines.slice(0, MAX_NAMED));
  }
}

function raise(versions: Map<string, number>, machine: string, version: number): void {
  versions.set(machine, Math.max(version, versions.get(machine) ?? 0));
}
