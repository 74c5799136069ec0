import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LimitRefusals } from '../../src/server/monitoring/limit-rejections.ts';
import { openRequest } from '../../src/server/requests/open-request.ts';

test('[METRIC-12] refusals are counted by limits, not by names that users chose', () => {
  const refusals = new LimitRefusals();
  const open = openRequest({ type: 'status', id: 1 }, 0);
  const refused = (message: string): void => {
    const error = { code: 'overloaded', message, outcome: 'not-applied', leader: '' } as const;
    refusals.answered(open, { type: 'error', id: 1, ...error });
  };
  refused('lock "maxJobs": nobody holds it');
  refused('there is no table "maxPower": open it first');
  refused('"config/maxSessions" is locked by session 3 with token 4');
  refused('table "7 sessions are open (maxSessions)" has 9 entries and edges: none');
  refused('table "maxSize" has 9 entries and edges: the limit is 7 (maxTableRecords)');
  refused('maxPendingCommands (100) are pending here');
  refused('this node has 100 clients, the limit (maxClients): use another node');
  const counts = refusals.metric.samples.map(({ labels, value }) => [labels?.['limit'], value]);
  assert.deepEqual(counts, [
    ['maxSessions', 0],
    ['quotaKeys', 0],
    ['quotaBytes', 0],
    ['sessionsOfUser', 0],
    ['maxTableRecords', 1],
    ['maxPendingCommands', 1],
    ['maxClients', 1],
  ]);
});
