/** Releases agree on what each level brings, so the features of a released level never change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { levelFor, LEVELS, NEWEST_LEVEL, releaseOf, supports } from '../../src/base/index.ts';

const RELEASED = {
  1: [],
  2: [
    'storedLevel',
    'reservedQueueKeys',
    'watchableNewestRevision',
    'changeLimits',
    'largerDefaultLimits',
    'boundedExpiry',
    'txnBoundsCheck',
    'machineVersions',
  ],
  3: [
    'batches',
    'hostedMachines',
    'leaderNotes',
    'storedDates',
    'sharedElectionTimeout',
    'leases',
    'etcdApi',
    'authorization',
  ],
  4: [
    'itemLimitFirst',
    'replicatedMemoryLimit',
    'permissionsSizeLimit',
    'incrementReadLimit',
    'pastRangeScanLimit',
    'reverseRangeScan',
    'shortTxnResults',
    'errorFields',
    'schedules',
    'deadLetters',
    'machineDigests',
    'migrations',
    'eventOrder',
    'jsonLimits',
    'sessionClaims',
    'loginTerms',
    'userWithLogins',
    'colonsInUserNames',
    'leaseIdSpace',
    'compactionTakeover',
  ],
  5: [
    'fences',
    'entryDelays',
    'readersCompare',
    'persistGrowth',
    'orderedWrites',
    'migrationSteps',
    'timerEffectIds',
    'freshSnapshots',
    'netDigests',
    'checkedSchedules',
    'jobs',
    'scheduleOverlap',
    'countedCalls',
  ],
  6: [
    'strictJobRequests',
    'datedAccept',
    'keptEntries',
    'isolatedRepeats',
    'jobHandles',
    'jobRetention',
    'openingCommands',
    'conditionalClose',
    'lockReserve',
  ],
  7: [
    'ordinaryValues',
    'expire',
    'keepTtl',
    'incrementTtl',
    'countAtRevision',
    'ttlReserve',
    'mixedLimits',
    'jointRepeats',
    'supersededJobs',
    'untracedDates',
    'killedDrains',
  ],
};

test('a released level keeps its features', () => {
  for (const [level, features] of Object.entries(RELEASED)) {
    assert.deepEqual(LEVELS.find((one) => one.level === Number(level))?.brings, features);
  }
});

test('a cluster has a feature from its level on', () => {
  assert.equal(levelFor('batches'), 3);
  const levels = [0, 1, 2, 3, 4, NEWEST_LEVEL];
  assert.deepEqual(
    levels.filter((level) => supports(level, 'batches')),
    [3, 4, NEWEST_LEVEL],
  );
});

test('each known level names its first release', () => {
  const levels = [0, 1, 4, 5, NEWEST_LEVEL + 1];
  assert.deepEqual(levels.map(releaseOf), [undefined, '0.1.0', '0.4.0', '0.5.0', undefined]);
});
