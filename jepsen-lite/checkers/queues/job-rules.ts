/** The rules for jobs: which exist, and what becomes of them. */
import { first } from '../callers/rules.ts';
import type { Contradiction, Rule } from '../rules.ts';
import { mayBeSuperseded } from './key-rules.ts';
import { POLICY } from './records.ts';
import { about, DATE_ERROR_MS } from './run-rules.ts';
import { addText, backupNsOf, groupBy, nameOf, type Add, type Era, type JobsView } from './view.ts';

/** An addition makes one job with an id of its own, or none if its result says so. */
export const addsTakeEffectOnce: Rule<JobsView> = ({ adds, runs, eras, hasTrueDates }) => {
  const ofJobs = groupBy(runs, ({ job }) => job);
  const owners = new Map<string, Add>();
  return first(adds, (one) => {
    const { add, added, job } = one;
    const own = ofJobs.get(job) ?? [];
    if (add.type !== 'info' && added?.added !== true) {
      if (own.length === 0) return undefined;
      const message = `${addText(one)} was not added, but ${nameOf(own[0]!)} had its data`;
      return { message, operations: [add, own[0]!.begin] };
    }
    const id = added?.id ?? own[0]?.id;
    if (id === undefined) return undefined;
    const stray = own.find((run) => {
      // Each date of a rule has an id of its own.
      return (run.id !== id && !one.rule) || run.queue !== add.key || run.key !== one.key;
    });
    if (stray !== undefined) {
      const message = `${addText(one)} exists twice: as ${id}, and as ${nameOf(stray)}`;
      return { message, operations: [add, stray.begin] };
    }
    const owner = owners.get(id);
    owners.set(id, one);
    if (owner === undefined) return undefined;
    // Only its date keeps the ids of a restored cluster apart from those issued after the backup.
    const isOfOneCluster = eras.some((era) => era.adds.includes(owner) && era.adds.includes(one));
    if (!hasTrueDates && !isOfOneCluster) return undefined;
    const message = `${addText(owner)} and ${addText(one)} both have the id ${id}`;
    return { message, operations: [owner.add, add] };
  });
};

export const nothingRunsEarly: Rule<JobsView> = ({ adds, runs, hasTrueDates }) => {
  const dates = new Map(adds.map(({ job, notBefore }) => [job, notBefore]));
  return first(hasTrueDates ? runs : [], (run) => {
    const earlyMs = Math.max(run.due, dates.get(run.job ?? NaN) ?? 0) - run.date;
    return earlyMs > DATE_ERROR_MS
      ? about(`${nameOf(run)} began ${earlyMs} ms early`, run)
      : undefined;
  });
};

/** Only `replace` gets a key between the addition of a job with it and that job's last run. */
export const keysAreUnique: Rule<JobsView> = ({ eras }) =>
  first(eras, ({ adds, jobs, named }) => {
    const isDiscardedBefore = ({ key, add }: Add): boolean =>
      named('discard').some(({ value, call }) => value === key && call < add.return!);
    const keyed = adds.filter(({ key, added }) => key !== undefined && added?.added === true);
    return first(keyed, (one) => {
      const look = jobs
        .get(one.added!.id)
        ?.findLast(({ looks }) => looks.length > 0)
        ?.looks.at(-1);
      const twin = keyed.find(({ key, add, replace }) => {
        const isBetween = add.call > one.add.return! && add.return! < (look?.call ?? 0);
        return isBetween && !replace && key === one.key && add.key === one.add.key;
      });
      // A discarded key is free, although its last run goes on.
      if (twin === undefined || isDiscardedBefore(twin)) return undefined;
      const message = `${addText(twin)} got the key ${one.key} of the unfinished ${addText(one)}`;
      return { message, operations: [one.add, twin.add, look!] };
    });
  });

/** The jobs whose transactions have put their keys; undefined if those were not read. */
function committedIn(era: Era): ReadonlySet<number> | undefined {
  const output = era.named('read').at(-1)?.output as readonly number[] | null | undefined;
  return output ? new Set(output) : undefined;
}

/** A job of a transaction exists only with the transaction's key. */
export const transactionsAreAtomic: Rule<JobsView> = ({ eras, adds }) => {
  const atomic = new Set(adds.filter((one) => one.isInTransaction).map(({ job }) => job));
  return first(eras, (era) => {
    const committed = committedIn(era);
    const run = era.runs.find(({ job = NaN }) => atomic.has(job) && committed?.has(job) === false);
    return run && about(`${nameOf(run)} began, but its transaction has put no key`, run);
  });
};

/**
 * The additions that a cluster must have: those that it acknowledged, and those whose transactions
 * have put their keys. A restored cluster must also have what was acknowledged before one of these
 * transactions was called. Its backup may come from a follower, and lack anything later.
 */
function owedBy(era: Era, original: Era): readonly Add[] {
  const committed = committedIn(era) ?? new Set();
  const own = era.adds.filter(({ added, job }) => added !== undefined || committed.has(job));
  if (era === original) return own;
  const knownNs = original.adds.findLast(({ job }) => committed.has(job))?.add.call ?? 0;
  const saved = original.adds.filter(({ add, added, job }) => {
    return committed.has(job) || (added !== undefined && add.return! < knownNs);
  });
  return [...saved, ...own];
}

/** Each job has succeeded, is still listed, was replaced or discarded, or has expired when dead. */
export const nothingIsLost: Rule<JobsView> = ({ eras }) =>
  first(eras, (era): Contradiction | undefined => {
    if (era.listed === undefined) return undefined;
    const [restored] = era.named('restored');
    const backupNs = backupNsOf(era);
    const before = eras[0]!.runs.filter(({ end }) => end !== undefined && end.call <= backupNs);
    const done = [...before, ...era.runs].filter(({ result, failure, declared }) => {
      return result === 'returned' || (failure?.isLast && declared.keep?.dead !== undefined);
    });
    const kept = new Set([...done, ...era.listed].flatMap(({ id, job }) => [id, job]));
    const superseded = mayBeSuperseded(era, eras[0]!, kept);
    const fate = `has not succeeded, and is not listed${restored ? ' after a restore' : ''}`;
    const one = owedBy(era, eras[0]!).find(({ added, job }) => {
      return !kept.has(added?.id ?? job) && !superseded.has(added?.id ?? job);
    });
    if (one) return { message: `a job was lost: ${addText(one)} ${fate}`, operations: [one.add] };
    const run = era.runs.findLast(({ id, job }) => !kept.has(id) && !superseded.has(job));
    return run && about(`a job was lost: after ${nameOf(run)} it ${fate}`, run);
  });

/** At the end a queue has only dead letters, and each has a reason to be one. */
export const queuesAreWorkedOff: Rule<JobsView> = ({ eras, runs, hasTrueDates }) =>
  first(eras, (era) =>
    first(era.listed ?? [], ({ id, queue, state, attempt, due, job }) => {
      const operations = era.named('list');
      if (state !== 'dead') {
        // A wrong clock may have put its date far ahead.
        const isAhead =
          state === 'waiting' && !hasTrueDates && runs.every(({ date }) => date < due);
        if (job === undefined || isAhead) return undefined;
        return { message: `all is healed, but ${id} (${queue}) is still ${state}`, operations };
      }
      const own = runs.filter((run) => run.id === id);
      const last = era.jobs.get(id)?.at(-1);
      // `lastAttemptsAreKnown` checks these.
      if (last?.declared.retryFor !== undefined && last.failure?.isLast) return undefined;
      const mayBeLost = attempt >= POLICY.lostRuns && last?.isCalm !== true;
      const isPermanent = own.some(({ result }) => result === 'permanent');
      if (attempt === POLICY.attempts || mayBeLost || isPermanent) return undefined;
      return { message: `${id} (${queue}) is a dead letter after ${attempt} attempts`, operations };
    }),
  );
