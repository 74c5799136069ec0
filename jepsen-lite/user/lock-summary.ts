/** What a user's runs did to the holders of locks, for the summary. */
import { DECLARED_DRIFT } from '../faults/draw-faults.ts';
import { isLost, neverLostLines } from '../report/hold-text.ts';
import { counted } from '../report/numbers.ts';
import { LONGEST_PAUSE_MS } from '../simulation/holder-pauses.ts';
import type { LockHold, RunRecord } from '../simulation/run-record.ts';
import type { WholeSchedule } from '../simulation/run.ts';

/** Counts the locks that holders lost in a series of runs. */
export class LostLocks {
  #runs = 0;
  #runsWithLoss = 0;
  #runsWithRealTime = 0;
  #lost: number | undefined = undefined;
  readonly #heldNames = new Set<string>();
  readonly #lostNames = new Set<string>();

  /** Undefined if no lock was ever held. */
  get count(): number | undefined {
    return this.#lost;
  }

  add(record: RunRecord): void {
    const { holds = [], holderUsedRealTime = false } = record;
    this.#runs += 1;
    if (holds.length === 0) return;
    if (holderUsedRealTime) this.#runsWithRealTime += 1;
    const lost = holderUsedRealTime
      ? []
      : holds.filter((hold) => isLost(hold) && wasTaken(hold, record));
    for (const { lock } of holds) this.#heldNames.add(lock);
    for (const { lock } of lost) this.#lostNames.add(lock);
    this.#lost = (this.#lost ?? 0) + lost.length;
    if (lost.length > 0) this.#runsWithLoss += 1;
  }

  lines(): readonly string[] {
    if (this.#lost === undefined) return [];
    const real = this.#runsWithRealTime === 0 ? [] : [realTimeLine(this.#runsWithRealTime)];
    if (this.#lost === 0) return real.length > 0 ? real : [NO_LOSS];
    const runs = `${this.#runsWithLoss} of ${counted(this.#runs, 'run')}`;
    const line = `holders lost ${counted(this.#lost, 'lock')}, in ${runs}`;
    return [line, ...neverLostLines(this.#heldNames, this.#lostNames), ...real];
  }
}

/** Whether another client got the lock before its holder went on. Otherwise nothing was tested. */
function wasTaken(hold: LockHold, { holds = [], faults }: RunRecord): boolean {
  const { lock, holder, toMs } = hold;
  const during = faults.filter((one) => one.targets.includes(holder) && one.fromMs <= toMs);
  const untilMs = Math.max(toMs, ...during.map((one) => one.toMs));
  return holds.some(
    (one) =>
      one.lock === lock && one.holder !== holder && one.fromMs >= toMs && one.fromMs <= untilMs,
  );
}

function realTimeLine(runs: number): string {
  return (
    `not tested: in ${counted(runs, 'run')} a holder awaited a real timer or real I/O, which no ` +
    "fault can pause, so locks lost there do not count. Use the client's pause(ms) instead"
  );
}

const NO_LOSS =
  'not tested: no holder ever lost its lock. That needs the fault pause-holder, clients that ' +
  'compete for few locks, a holder that awaits something, ' +
  `and a ttl and lockDelay of ${LONGEST_PAUSE_MS / 1_000} s at most together`;

/** A line for a run whose locks were held under clocks that sessions do not allow for. */
export function badClockLines(
  { holds = [] }: RunRecord,
  schedule: WholeSchedule,
): readonly string[] {
  if (holds.length === 0) return [];
  const { configuration, faults } = schedule;
  const changed = faults.flatMap((fault) => (fault.type === 'clockRate' ? fault.rate : []));
  const drift = Math.max(
    ...[...configuration.clockRates, ...changed].map((rate) => Math.abs(rate - 1)),
  );
  const jumps = faults.some((fault) => 'byMs' in fault && fault.byMs > 1);
  const flaws = [
    ...(drift > DECLARED_DRIFT ? [`drifted by up to ${Math.round(100 * drift)}%`] : []),
    ...(jumps ? ['jumped'] : []),
  ];
  if (flaws.length === 0) return [];
  const rule =
    "sessions assume a drift of 1/64 at most, so a holder's signal may have come too late";
  return [`clocks ${flaws.join(' and ')} in this run: ${rule}`];
}
