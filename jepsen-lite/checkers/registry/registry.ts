/** Checks the history of the workload `registry` against a model of keys, locks and sessions. */
import type { Operation } from '../../history/operation.ts';
import { provesNothing, type Checker, type Verdict } from '../verdict.ts';
import type { Observation, Step, WatchReport } from './calls.ts';
import { RoundModel } from './round.ts';

export const registryModel: Checker = {
  name: 'registry',
  promise: 'every result, rejection and watch event is that of a model of the registry',
  check(history) {
    const checked = { calls: 0, rejections: 0, events: 0 };
    for (const operations of roundsOf(history)) {
      const model = new RoundModel();
      for (const [i, operation] of operations.entries()) {
        if (operation.f === 'watched') {
          const report = operation.output as WatchReport;
          const wrong = model.watched(report);
          if (wrong !== undefined) return illegal(wrong, [operation]);
          checked.events += report.events.length;
        } else if (isObservation(operation)) {
          const call = operations[i - 1]!;
          const nextTime = firstTimeIn(operations.slice(i + 1));
          const wrong = model.step(call, { ...(operation.output as Observation), nextTime });
          if (wrong !== undefined)
            return illegal(`${described(call)}: ${wrong}`, [call, operation]);
          checked[call.type === 'ok' ? 'calls' : 'rejections']++;
        }
      }
    }
    if (checked.calls === 0) return provesNothing('a call whose changes were read');
    return { type: 'ok', how: 'model', checked };
  },
};

function isObservation({ f, type }: Operation): boolean {
  return f === 'read-changes' && type === 'ok';
}

function firstTimeIn(operations: readonly Operation[]): number | undefined {
  const seen = operations.filter(isObservation).map(({ output }) => output as Observation);
  return seen.find(({ revisions }) => revisions.length > 0)?.revisions[0]!.time;
}

function roundsOf(history: readonly Operation[]): Iterable<Operation[]> {
  const rounds = new Map<string, Operation[]>();
  for (const operation of history) {
    const { round }: Partial<Step> = Object(operation.value);
    if (round === undefined) continue;
    if (!rounds.has(round)) rounds.set(round, []);
    rounds.get(round)!.push(operation);
  }
  return rounds.values();
}

function described({ f, key, value, error }: Operation): string {
  const { round, session } = value as Step;
  const end = error === undefined ? 'succeeded' : `failed with ${error}`;
  return `${f} of ${key ?? round} in session ${session} has ${end}`;
}

function illegal(message: string, operations: readonly Operation[]): Verdict {
  return { type: 'illegal', message, operations };
}
