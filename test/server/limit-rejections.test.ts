import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LimitRejections } from '../../src/server/monitoring/limit-rejections.ts';
import { openRequest } from '../../src/server/requests/open-request.ts';

test('[METRIC-12] rejections are counted by limits, not by names that users chose', () => {
  const rejections = new LimitRejections();
  const open = openRequest({ type: 'status', id: 1 }, 0);
  const rejected = (message: string): void => {
    const error = { code: 'overloaded', message, outcome: 'not-applied', leader: '' } as const;
    rejections.onResponse(open, { type: 'error', id: 1, ...error });
  };
  rejected('lock "maxJobs": nobody holds it');
  rejected('there is no table "maxPower": open it first');
  rejected('"config/maxSessions" is locked by session 3 with token 4');
  rejected('table "7 sessions are open (maxSessions)" has 9 entries and edges: none');
  rejected('table "maxSize" has 9 entries and edges: the limit is 7 (maxTableRecords)');
  rejected('maxPendingCommands (100) are pending here');
  rejected('this node has 100 clients, the limit (maxClients): use another node');
  const counts = rejections.metric.samples.map(({ labels, value }) => [labels?.['limit'], value]);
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
