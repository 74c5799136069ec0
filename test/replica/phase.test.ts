/** Every phase of a replica against every event. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  dutyOf,
  FIRST_PHASE,
  nextPhase,
  type Phase,
  type ReplicaEvent,
} from '../../src/replica/phase.ts';
import { waitsFor, type Readiness, type Wait } from '../../src/replica/readiness.ts';

const SEARCHING: Readiness = { type: 'searching' };
const READY: Readiness = { type: 'ready', atMs: 1 };
const handOver = { sinceMs: 10, forMs: 20 };

const PHASES = {
  waiting: FIRST_PHASE,
  ready: { type: 'ready', readiness: READY },
  'draining, never ready': { type: 'draining', readiness: SEARCHING, handOver },
  draining: { type: 'draining', readiness: READY, handOver },
  'leaving, never ready': { type: 'leaving', readiness: SEARCHING, handOver },
  leaving: { type: 'leaving', readiness: READY, handOver },
  'ended, never ready': { type: 'ended', readiness: SEARCHING },
  ended: { type: 'ended', readiness: READY },
} satisfies Record<string, Phase>;

const EVENTS: readonly ReplicaEvent[] = [
  { type: 'readiness', readiness: { type: 'surveying' } },
  { type: 'readiness', readiness: { type: 'ready', atMs: 2 } },
  { type: 'announce', handOver: { sinceMs: 15, forMs: 5 } },
  { type: 'leave', handOver: { sinceMs: 15, forMs: 14 } },
  { type: 'leave', handOver: { sinceMs: 15, forMs: 15 } },
  { type: 'end' },
];

/** The phase after each of `EVENTS`: its name, its readiness, and the time of its hand-over. */
const EXPECTED: Record<keyof typeof PHASES, readonly string[]> = {
  waiting: [
    'waiting surveying',
    'ready 2',
    'draining searching 15+5',
    'leaving searching 15+14',
    'leaving searching 15+15',
    'ended searching',
  ],
  ready: ['ready 1', 'ready 1', 'draining 1 15+5', 'leaving 1 15+14', 'leaving 1 15+15', 'ended 1'],
  'draining, never ready': [
    'draining surveying 10+20',
    'draining searching 10+20',
    'draining searching 10+20',
    'leaving searching 15+14',
    'leaving searching 10+20',
    'ended searching',
  ],
  draining: [
    'draining 1 10+20',
    'draining 1 10+20',
    'draining 1 10+20',
    'leaving 1 15+14',
    'leaving 1 10+20',
    'ended 1',
  ],
  'leaving, never ready': [
    'leaving surveying 10+20',
    'leaving searching 10+20',
    'leaving searching 10+20',
    'leaving searching 15+14',
    'leaving searching 10+20',
    'ended searching',
  ],
  leaving: [
    'leaving 1 10+20',
    'leaving 1 10+20',
    'leaving 1 10+20',
    'leaving 1 15+14',
    'leaving 1 10+20',
    'ended 1',
  ],
  'ended, never ready': EVENTS.map(() => 'ended searching'),
  ended: EVENTS.map(() => 'ended 1'),
};

function shown({ type, readiness, handOver: times }: Phase): string {
  const ready = readiness.type === 'ready' ? readiness.atMs : readiness.type;
  return `${type} ${ready}${times ? ` ${times.sinceMs}+${times.forMs}` : ''}`;
}

test('[REPLICA-120] each event leads from each phase to the expected one', () => {
  const found = Object.entries(PHASES).map(([name, phase]) => {
    return [name, EVENTS.map((event) => shown(nextPhase(phase, event)))];
  });
  assert.deepEqual(Object.fromEntries(found), EXPECTED);
});

/** The duty while the cluster runs, while the replica surveys, and after the final backup. */
const DUTIES: Record<keyof typeof PHASES, readonly string[]> = {
  waiting: ['wait', 'wait', 'wait'],
  ready: ['rememberCluster', 'none', 'rememberCluster'],
  'draining, never ready': ['none', 'none', 'closeNode'],
  draining: ['none', 'none', 'closeNode'],
  'leaving, never ready': ['leave', 'leave', 'leave'],
  leaving: ['leave', 'leave', 'leave'],
  'ended, never ready': ['none', 'none', 'none'],
  ended: ['none', 'none', 'none'],
};

test('each phase has the expected duty', () => {
  const clusters = [
    { isOver: false, isSurveying: false },
    { isOver: false, isSurveying: true },
    { isOver: true, isSurveying: false },
  ];
  const found = Object.entries(PHASES).map(([name, phase]) => {
    return [name, clusters.map((cluster) => dutyOf(phase, cluster).type)];
  });
  assert.deepEqual(Object.fromEntries(found), DUTIES);
});

test('[REPLICA-120] each wait has a sentence of its own, and only readiness has none', () => {
  const fields = { clusterId: 'c', address: 'a:1', wanted: 3 };
  const lists = {
    neighbors: [{ address: 'b:1' }],
    members: ['b:1'],
    closed: [],
    problem: 'several',
    outage: { type: 'electing' },
  };
  const types: Record<Wait['type'], 0> = {
    searching: 0,
    surveying: 0,
    bootstrapping: 0,
    recording: 0,
    'needs-init': 0,
    'needs-revert': 0,
    'needs-voters': 0,
    placing: 0,
    backups: 0,
    'discovery-fails': 0,
    leaderless: 0,
    restored: 0,
    copy: 0,
    silent: 0,
    'cluster-exists': 0,
  };
  const waits = Object.keys(types).map(
    (type) => ({ type, ...fields, ...lists, reason: type }) as Wait,
  );
  const own = { address: 'a:1', clusterName: 'shop' };
  const sentences = new Set(waits.map((wait) => waitsFor(wait, own)));
  assert.equal(sentences.size, waits.length);
  assert.equal(waitsFor(READY, own), '');
  assert.ok(!sentences.has(''));
});
