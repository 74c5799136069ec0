/** Checks the holds of locks by caller, where the checker `lock` checks them by session. */
import { ruleChecker } from '../rules.ts';
import type { Checker } from '../verdict.ts';
import {
  breaksAreNoticed,
  competitorsSucceed,
  delaysAreKept,
  formerHoldersAreFenced,
  limitsAreKept,
  noLostUpdate,
  nothingIsLeft,
  oneHolder,
  oneLeader,
  writesKeepOrder,
} from './rules.ts';
import { hasOutput, viewOf } from './view.ts';

export const holdsChecker: Checker = ruleChecker({
  name: 'holds',
  promise:
    'no two callers hold a lock at once, a lost lock keeps its delay and fences its key, ' +
    'writes keep their order, and a stop leaves nothing behind',
  view: viewOf,
  rules: [
    oneHolder,
    delaysAreKept,
    breaksAreNoticed,
    noLostUpdate,
    formerHoldersAreFenced,
    writesKeepOrder,
    oneLeader,
    nothingIsLeft,
    limitsAreKept,
    competitorsSucceed,
  ],
  counts: (view) => ({
    holds: view.holds.length,
    leaderships: view.leads.length,
    'writes under a lock': view.writes.length,
    'unawaited writes': view.named('unawaited').filter(hasOutput).length,
    'queues after a stop': view.named('left').length,
  }),
  couldFail: ({ holds }) => new Set(holds.map(({ by }) => by)).size > 1,
  takes: 'holds of two callers',
});
