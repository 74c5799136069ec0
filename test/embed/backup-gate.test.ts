/** The rows of the gate, and the choice of a new cluster's state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { catalogOf } from '../../src/backups/index.ts';
import { decide, type Candidate } from '../../src/backups/gate.ts';
import { recordIn } from '../../src/backups/record.ts';
import type { Look } from '../../src/backups/standing.ts';
import { RECOVERED_SEED, withRecovery } from '../../src/base/index.ts';
import { chooseOrigin, WITHOUT_PEERS } from '../../src/replica/index.ts';

const A = { clusterId: 'a', start: 'begin', beat: 9, members: ['a:1'], secrets: ['s'] };
const B = { ...A, clusterId: 'b', parent: 'a', keptIndex: 10 };
const CLAIM = { ...B, clusterId: '', claim: 'mine', beat: 1 };
const ALONE = { ...A, start: 'continue', claim: 'mine', term: 1_000 };
const OF_0_6 = { start: '', members: [], secrets: [] };

/** @param owners from epoch 1 on. `backups` are `EPOCH-TERM-INDEX`. */
function storage(owners: object[], backups: string[], silentS = 0): Look {
  const files = backups.map((one) => ({ name: `20300101T000000Z-${one}.hfb.gz`, bytes: 1 }));
  const records = owners.map((one, i) => recordIn(i + 1, JSON.stringify(one))).toReversed();
  const silence = { markCount: Math.max(0, silentS / 5 - 1), watchedMs: silentS && 5_000 };
  return { ...catalogOf(files), records, markPrefix: '', wasMarked: false, ...silence };
}

const silent = (seconds: number) => storage([A], ['1-1-10'], seconds);
const [LIVING, STOPPED, NEW] = [silent(0), storage([A], ['1-1-10-final']), storage([], [])];
const SUCCEEDED = storage([A, B], ['1-1-10', '2-2-99']);
const log = (index = 20, clusterId = 'a', term = 1) => ({ clusterId, term, index });
const as = (node: Candidate['node'], more = {}) => ({ node, log: log(), ...more });
const peers = (some: object) => ({ peers: { ...WITHOUT_PEERS.peers, ...some } });
const other = (more: object) => peers({ survivors: [{ log: log(30), isAhead: true, ...more }] });
const [survivor, half] = [as('leaderless'), as('leaderless', { isHalf: true })];
const won = (isFresh = true) => ({ claim: { id: 'mine', isFresh } });
const disk = (more = {}) => as('closed', { mayRecover: false, ...more });
const PARENT = 'a'.repeat(12);
const OF_PARENT = storage([{ ...A, clusterId: PARENT }], ['1-1-10-final']);

/** The log of a cluster that was recovered so many minutes after the date of all backups. */
function recovered(minutes: number) {
  const recovery = { date: Date.UTC(2030, 0, 1, 0, minutes), keptDate: 0, keptRevision: 1 };
  return {
    log: log(99, withRecovery(`${'b'.repeat(32)}-${RECOVERED_SEED}-z.${PARENT}-0`, recovery)),
  };
}

const ROWS: [string, Look | 'failed', Partial<Candidate>, string][] = [
  ['a disk without the storage', 'failed', disk(), 'resume'],
  ['a sealed leader without it', 'failed', as('sealed'), 'resume'],
  ['one of two voters without it', 'failed', half, 'wait storage'],
  ['another secret', STOPPED, { secrets: ['t'] }, 'fail secret'],
  ['another secret on the own disk', STOPPED, disk({ secrets: ['t'] }), 'resume'],
  [
    'any secret after 0.6.0',
    storage([{ ...A, ...OF_0_6 }], ['1-1-10-final']),
    { secrets: [] },
    'claim begin',
  ],
  ['a laptop', storage([{ ...A, rank: 2 }], []), {}, 'fail development'],
  ['a replaced leader', SUCCEEDED, as('serving'), 'yield saves discards'],
  ['one machine beside its successor', SUCCEEDED, disk({ node: 'sealed', log: log(10) }), 'yield'],
  ['a replaced disk', SUCCEEDED, disk(), 'yield saves'],
  ['a disk that its successor has whole', SUCCEEDED, disk({ log: log(10) }), 'yield discards'],
  [
    'a backup that came too late',
    storage([A, B], ['1-1-20-final', '2-2-99']),
    disk(),
    'yield saves',
  ],
  ['replaced fixed peers', SUCCEEDED, as('serving', { mayYield: false }), 'wait two-clusters'],
  ['a wrong address', LIVING, as('serving', { log: log(20, 'x') }), 'wait two-clusters'],
  [
    'a survivor of 0.6.0',
    storage([A, { ...B, ...OF_0_6 }], ['2-2-99']),
    as('serving'),
    'wait two-clusters',
  ],
  ['a damaged record', storage([{}], ['1-1-10'], 20), as('sealed'), 'claim resume'],
  ['a disk at a wrong address', LIVING, disk({ log: log(20, 'x') }), 'bypass'],
  ["a person's recovery", OF_PARENT, as('sealed', recovered(1)), 'claim resume'],
  [
    'one that the majority has outlived',
    OF_PARENT,
    as('stopping', recovered(-1)),
    'wait two-clusters',
  ],
  [
    'a survivor at a wrong address',
    STOPPED,
    { ...survivor, log: log(20, 'x') },
    'wait two-clusters',
  ],
  ['its replacement', STOPPED, other({ log: log(20, 'x') }), 'wait two-clusters'],
  ['a cut-off disk', LIVING, { ...survivor, mayRecover: false }, 'wait owner'],
  ['the owner', LIVING, as('serving'), 'resume'],
  ['a restarted leader', LIVING, as('sealed'), 'claim resume'],
  ['one machine', storage([{ ...A, members: [] }], []), as('sealed'), 'resume'],
  [
    'one machine with a rival',
    storage([{ ...A, members: [] }], [], 10),
    as('sealed'),
    'claim resume',
  ],
  ['a leader behind a claim', storage([A, CLAIM], [], 15), as('sealed'), 'mark'],
  ['a leader behind a dead claim', storage([A, CLAIM], [], 20), as('sealed'), 'claim resume'],
  [
    'a leader elected after the final backup',
    STOPPED,
    as('stopping', { sealedIndex: 10 }),
    'ended',
  ],
  ['a leader with writes after it', STOPPED, as('stopping'), 'claim resume'],
  ['a claim that has won', storage([A, CLAIM], []), won(), 'begin'],
  ['one of two voters', LIVING, half, 'claim continue'],
  ['with its claim', storage([A, ALONE], []), { ...half, ...won() }, 'continue'],
  ['with a lapsed claim', storage([A, ALONE], []), { ...half, ...won(false) }, 'claim continue'],
  ['the other of two voters', storage([A, ALONE], []), half, 'wait owner'],
  ['its disk', storage([A, ALONE], ['2-1001-30']), disk(), 'yield discards'],
  ['an unlisted process', STOPPED, { isEligible: false }, 'wait ineligible'],
  ['an election', silent(30), peers({ running: 'other' }), 'wait election'],
  ['a better survivor', silent(30), other({}), 'wait survivor'],
  ['one that a final backup covers', STOPPED, other({ isManual: true }), 'claim begin'],
  [
    'a disk that waits for a person',
    silent(30),
    other({ log: log(5), isManual: true }),
    'wait person',
  ],
  ['the first start', NEW, {}, 'claim begin'],
  ['one that discovery holds up', NEW, peers({ agree: false }), 'wait discovery'],
  ['one without create', NEW, { mayCreate: false }, 'wait create'],
  ['a hung machine after a stop', STOPPED, peers({ missing: 'silent' }), 'claim begin'],
  ['a hung machine after a crash', silent(30), peers({ missing: 'silent' }), 'wait discovery'],
  [
    'a disk that may return',
    silent(70),
    { ...peers({ missing: 'closed' }), returnMs: 75_000 },
    'mark',
  ],
  ['a follower that is cut off', LIVING, survivor, 'wait owner'],
  ['a survivor after 20 s', silent(20), survivor, 'mark'],
  ['a survivor after 25 s', silent(25), survivor, 'claim begin'],
  ['a new replica after 25 s', silent(25), {}, 'mark'],
  ['a new replica after 30 s', silent(30), {}, 'claim begin'],
  ['marks without an own watch', { ...silent(30), watchedMs: 0 }, {}, 'wait owner'],
  ['after a restart in the wait', { ...silent(25), wasMarked: true }, {}, 'claim begin'],
  ['after a killed start', storage([A, CLAIM], [], 25), {}, 'claim begin'],
  ['after two', storage([A, CLAIM, CLAIM], [], 25), {}, 'mark'],
];

const NEWCOMER: Candidate = {
  ...WITHOUT_PEERS,
  node: 'none',
  log: undefined,
  claim: undefined,
  secrets: ['s'],
  mayRecover: true,
  rank: 1,
  mayYield: true,
};

test('[AUTO-4] [AUTO-16] [AUTO-17] [AUTO-19] the gate follows its table', () => {
  for (const [name, look, own, expected] of ROWS) {
    const fields = Object.entries({ ...decide(look, { ...NEWCOMER, ...own }), successor: '' });
    const words = fields.flatMap(([key, value]) => (Object.is(value, true) ? key : value || []));
    assert.equal(words.join(' '), expected, name);
  }
});

test('[AUTO-3] [AUTO-6] a backup goes before a file, and `create` holds back the rest', () => {
  const origins = (['replica', 'local'] as const).flatMap((mode) =>
    [true, false].map((mayCreate) =>
      [0, 1, 2, 3]
        .map((n) => chooseOrigin({ mode, mayCreate, hasFile: n % 2 === 1, hasBackup: n > 1 }))
        .join(' '),
    ),
  );
  assert.deepEqual(origins, [
    'empty file backup backup',
    'blocked blocked backup backup',
    'empty file backup backup',
    'blocked blocked blocked blocked',
  ]);
});
