/** Indexes a history of jobs for the rules. */
import type { Operation } from '../../history/operation.ts';
import type { Audit, Job, Stamp } from './records.ts';

/** The outcome of one timer, effect, schedule or run of a schedule. */
export interface Account {
  /** The job's outcomes, one entry per occurrence: `ran`, `waits`, `is a dead letter` and so on. */
  readonly fates: string[];
  /** Whether a call of unknown outcome may have removed the job. */
  mayBeRemoved: boolean;
  readonly operations: Operation[];
}

export interface JobsView {
  readonly history: readonly Operation[];
  readonly audited: Operation | undefined;
  readonly audit: Audit;
  /** The calls that added jobs or may have, by the names of the jobs. */
  readonly added: ReadonlyMap<string, Operation>;
  readonly accounts: ReadonlyMap<string, Account>;
  /**
   * The number of the first command that is known to be of cluster level 4. Before it, timers may
   * be lost, dates may go backwards, and events are ordered by topic.
   */
  readonly strictFrom: number;
}

const NO_AUDIT: Audit = { runs: [], waiting: [], dead: [], handled: [], events: 0 };
const REMOVALS: Readonly<Record<string, string>> = {
  cancel: 'was cancelled',
  unschedule: 'was cancelled',
  discard: 'was discarded',
};

export const jobOf = ({ value }: Operation): Job => value as Job;
export const stampOf = ({ output }: Operation): Stamp => output as Stamp;

/** Whether the call found the job that it names. */
export function hasFound({ type, output }: Operation): boolean {
  return type === 'ok' && (output as { readonly value: unknown }).value === true;
}

export function viewOf(history: readonly Operation[]): JobsView {
  const audited = history.findLast(({ f, type }) => f === 'audit' && type === 'ok');
  const audit = (audited?.output as Audit | undefined) ?? NO_AUDIT;
  const adds = history.filter(({ f, type }) => f === 'add' && type !== 'fail');
  const strictFrom = adds
    .filter((add) => add.type === 'ok' && jobOf(add).type === 'at')
    .reduce((least, add) => Math.min(least, stampOf(add).number), Infinity);
  const added = new Map(adds.map((add) => [jobOf(add).name, add]));
  return { history, audited, audit, added, accounts: accountsOf(history, audit), strictFrom };
}

function accountsOf(history: readonly Operation[], audit: Audit): Map<string, Account> {
  const accounts = new Map<string, Account>();
  const of = (name: string): Account => {
    const account = accounts.get(name) ?? { fates: [], mayBeRemoved: false, operations: [] };
    accounts.set(name, account);
    return account;
  };
  for (const { name } of audit.runs) of(name).fates.push('ran');
  for (const { name } of audit.waiting) of(name).fates.push('waits');
  for (const name of audit.dead) of(name).fates.push('is a dead letter');
  for (const operation of history) {
    const { f, type, key } = operation;
    const fate = REMOVALS[f];
    if (key === undefined || (fate === undefined && f !== 'retry')) continue;
    const account = of(key);
    account.operations.push(operation);
    if (fate !== undefined && type === 'info') account.mayBeRemoved = true;
    if (fate !== undefined && hasFound(operation)) account.fates.push(fate);
  }
  return accounts;
}
