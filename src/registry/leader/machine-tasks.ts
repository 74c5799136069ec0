/** What the leader proposes for users' state machines: runs of schedules, digests, migrations. */
import {
  byteStringToUtf8,
  messageOf,
  oneLine,
  supports,
  utf8ToByteString,
} from '../../base/index.ts';
import type { ByteString } from '../schema/basics.ts';
import { BARE_HEADER, encodeCommand } from '../schema/codec/command.ts';
import type { SchedulePlan } from '../schema/machine-types.ts';
import { suffixAfterName, nameIn } from '../schema/reserved-keys.ts';
import { decodeTimer } from '../schema/timer-record.ts';
import type { RegistryState } from '../state.ts';

/**
 * The most schedules planned in one command. Computing a next run takes about 0.3 ms, and up to 10
 * ms if the schedule has none.
 */
const PLANS_PER_COMMAND = 64;
const MAX_ERROR_CHARS = 500;
/**
 * How often the leader proposes digests. Each proposal costs a disk sync. After a crash, the
 * entries of the last interval have no digests.
 */
const DIGESTS_EVERY_MS = 250;
const DIGESTS_PER_COMMAND = 10_000;
/** The leader warns, repeatedly, when the machines' date is this far ahead of its clock. */
const DATE_WARNING = { aheadMs: 60_000, againMs: 600_000 };

type Versions = ReadonlyMap<ByteString, number>;

export class MachineTasks {
  readonly #state: () => RegistryState;
  /** The cluster time at which the next digests are due. */
  #digestsAt = -Infinity;
  #dateWarningAt = -Infinity;

  constructor(state: () => RegistryState) {
    this.#state = state;
  }

  due(time: number): Uint8Array | undefined {
    this.#checkDate(time);
    return this.#digestsDue(time) ?? this.plans();
  }

  /**
   * Warns if the machines' date is ahead of the leader's clock. That date never decreases, so a
   * clock that was once ahead delays all schedules.
   */
  #checkDate(time: number): void {
    const { machines, dates } = this.#state();
    const aheadMs = machines.lastDate - (time + dates.origin);
    if (aheadMs < DATE_WARNING.aheadMs || time < this.#dateWarningAt) return;
    this.#dateWarningAt = time + DATE_WARNING.againMs;
    machines.observer?.dateIsAhead(aheadMs);
  }

  /**
   * The command that migrates a machine to a version that all members have. It waits for level 5,
   * since below that a failed migration would stay in the log.
   */
  migration(cluster: { readonly machines?: Versions }): Uint8Array | undefined {
    const { machines, level } = this.#state();
    if (!machines.hasNewer || !supports(level, 'migrationSteps')) return undefined;
    for (const [machine, version] of cluster.machines ?? []) {
      if (machines.needsMigration(machine, version) && !machines.digests.diverged.has(machine)) {
        return encodeCommand(BARE_HEADER, { type: 'migrateMachine', machine, version });
      }
    }
    return undefined;
  }

  /** Returns a command with the digests that are not in the log yet, if any are due. */
  #digestsDue(time: number): Uint8Array | undefined {
    if (time < this.#digestsAt) return undefined;
    const { machines: hosted, level } = this.#state();
    const machines = hosted.digests.unchecked(DIGESTS_PER_COMMAND);
    if (machines.length === 0) return undefined;
    this.#digestsAt = time + DIGESTS_EVERY_MS;
    const own = hosted.known.get(machines[0]!.machine)?.runtime;
    const runtime = supports(level, 'netDigests') ? own : undefined;
    return encodeCommand(BARE_HEADER, { type: 'checkMachines', machines, runtime });
  }

  /** The command with the next runs of the schedules that lack one. */
  plans(): Uint8Array | undefined {
    const { unplanned } = this.#state().store;
    if (unplanned.size === 0) return undefined;
    const plans: SchedulePlan[] = [];
    for (const key of unplanned) {
      const plan = this.#plan(key);
      if (plans.push(plan) === PLANS_PER_COMMAND || plan.error !== '') break;
    }
    return encodeCommand(BARE_HEADER, { type: 'planSchedules', plans });
  }

  #plan(key: ByteString): SchedulePlan {
    const { store, machines } = this.#state();
    const { value, modRevision: revision } = store.find(key)!.latest;
    const { rule, after = 0 } = decodeTimer(value).header;
    const [cron, timeZone] = [byteStringToUtf8(rule!.cron), byteStringToUtf8(rule!.timeZone)];
    try {
      const due = machines.known.get(nameIn(key))!.nextRun!(cron, timeZone, after);
      return { key, revision, due, error: '' };
    } catch (error) {
      const why = utf8ToByteString(oneLine(messageOf(error), MAX_ERROR_CHARS));
      return { key, revision, due: 0, error: `schedule ${suffixAfterName(key).slice(1)}: ${why}` };
    }
  }
}
