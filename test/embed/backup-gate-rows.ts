/** The rows of the gate. Each condition in `gate.ts` and `standing.ts` decides at least one. */
import type { Candidate } from '../../src/backups/gate.ts';
import type { Look } from '../../src/backups/standing.ts';
import { RECOVERED_SEED, withRecovery } from '../../src/base/index.ts';
import { newClusterId } from '../../src/node/bootstrap/shared-settings.ts';
import type { NodeId } from '../../src/node/index.ts';
import { WITHOUT_PEERS } from '../../src/replica/index.ts';
import { storage } from './backup-gate-storage.ts';

const A = { clusterId: 'a', start: 'begin', beat: 9, members: ['a:1'], secrets: ['s'] };
const B = { ...A, clusterId: 'b', parent: 'a', keptIndex: 10 };
const CLAIM = { ...B, clusterId: '', claim: 'mine', beat: 1 };
const ALONE = { ...A, start: 'continue', claim: 'mine', term: 1_000 };
const OF_0_6 = { start: '', members: [], secrets: [] };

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

const inEnvironment = (environmentId: string, platform = 'Railway') => ({
  platform,
  environmentId,
});
const OF_PRODUCTION = storage([{ ...A, ...inEnvironment('production') }], ['1-1-10-final']);
const TAKEN = storage([A, { ...B, ...inEnvironment('staging') }], ['1-1-10-final', '2-2-99']);
const RANKED = storage([{ ...A, rank: 2 }], ['1-1-10-final']);
const restored = { log: log(99, `${'b'.repeat(32)}-${'c'.repeat(16)}-z.${PARENT}-0`) };
const RECOVERED = { ...B, clusterId: recovered(1).log.clusterId, parent: PARENT };
const LEGACY = storage([{ ...A, ...OF_0_6 }], ['1-1-10']);
const AFTER_LEGACY = storage([A, { ...B, ...OF_0_6 }], ['2-2-99']);
const COMMAND = { ...B, members: [], isEphemeral: true };
const REVERT = { ...B, start: 'revert' };
const BY_R1 = newClusterId('shop', new Map([['r1' as NodeId, 'store']]), undefined, 0);
const manual = { mayRecover: false };
const spare = { ...survivor, log: log(0), ...manual };
const machine = (more = {}) => disk({ node: 'sealed', log: log(10), ...more });
const running = (which: string) => peers({ running: which });
const named = (name: string, index = 20) => ({
  log: { ...log(index, 'n'), bootstrapper: name },
});

type Row = readonly [
  name: string,
  look: Look | 'failed',
  own: Partial<Candidate>,
  decision: string,
];

/** Whose storage it is. */
const OUTSIDERS: readonly Row[] = [
  ['an adopted secret', STOPPED, { secrets: ['t'], adopts: 's' }, 'claim begin'],
  [
    'another secret on a leader',
    LIVING,
    as('serving', { log: log(5, 'x'), secrets: [] }),
    'wait secret',
  ],
  ['on one that stops', LIVING, as('stopping', { log: log(5, 'x'), secrets: [] }), 'wait secret'],
  ['a rotated secret', LIVING, { secrets: ['t'], ...running('other') }, 'wait election'],
  ['a preview', OF_PRODUCTION, inEnvironment('preview'), 'fail environment'],
  ['a preview beside 0.7.0', STOPPED, { isPreview: true }, 'fail preview'],
  [
    'the next deploy of a preview',
    OF_PRODUCTION,
    { ...inEnvironment('production'), isPreview: true },
    'claim begin',
  ],
  [
    'a disk after another environment',
    TAKEN,
    disk(inEnvironment('production')),
    'fail environment',
  ],
  ['a disk that has moved', OF_PRODUCTION, disk(inEnvironment('next')), 'resume'],
  ['a drill', { ...STOPPED, hasChanged: true }, { copySign: 'drill' }, 'fail drill'],
  ['a laptop', { ...STOPPED, hasChanged: true }, { copySign: 'development' }, 'fail development'],
  [
    'a second volume',
    { ...STOPPED, hasChanged: true, watchedMs: 0 },
    { copySign: 'unsure' },
    'wait owner',
  ],
  ['a restore after a stop', STOPPED, { copySign: 'drill' }, 'claim begin'],
  [
    'its own claim',
    { ...storage([A, CLAIM], []), hasChanged: true },
    { copySign: 'drill', ...won() },
    'begin',
  ],
  ['a secret without NODE_ENV', RANKED, { mayTakeAnyRank: true }, 'claim begin'],
  [
    'a laptop that has waited',
    { ...RANKED, hasChanged: true },
    { mayTakeAnyRank: true },
    'fail development',
  ],
  [
    'a disk before a rotation',
    storage([A, { ...B, secrets: ['t'] }], ['2-2-99']),
    disk(),
    'yield saves',
  ],
  ['the next deploy', OF_PRODUCTION, inEnvironment('production'), 'claim begin'],
  [
    'a move to an environment',
    OF_PRODUCTION,
    { ...inEnvironment('next'), adopts: 'production' },
    'claim begin',
  ],
  ['a move to another platform', OF_PRODUCTION, inEnvironment('next', 'Render'), 'claim begin'],
  ['the upgrade from 0.7.0', STOPPED, inEnvironment('production'), 'claim begin'],
  ["a person's restore", OF_PARENT, as('serving', restored), 'claim resume'],
  [
    'a drill beside its source',
    { ...OF_PARENT, hasChanged: true },
    as('serving', restored),
    'wait two-clusters',
  ],
  [
    'a recovery after earlier heartbeats',
    { ...OF_PARENT, hasChanged: true },
    as('sealed', recovered(1)),
    'claim resume',
  ],
];

/** A log that the backups have left behind. */
const OUTDATED: readonly Row[] = [
  [
    'a disk at a wrong address beside a leader',
    LIVING,
    disk({ log: log(20, 'x'), ...running('other') }),
    'wait election',
  ],
  [
    'a follower whose leader outlasts 0.6.0',
    AFTER_LEGACY,
    { ...survivor, ...running('own') },
    'wait election',
  ],
  [
    'one that has not heard yet',
    AFTER_LEGACY,
    { ...survivor, ...running('unknown') },
    'wait election',
  ],
  ['one without a leader', AFTER_LEGACY, survivor, 'yield saves discards'],
  [
    'a follower of a replaced leader',
    SUCCEEDED,
    { ...survivor, ...running('own') },
    'yield saves discards',
  ],
  [
    'a serving leader, which may write more',
    SUCCEEDED,
    as('serving', { log: log(10) }),
    'yield saves discards',
  ],
  [
    'a reverted disk',
    storage([A, REVERT], ['2-2-99-final']),
    disk(),
    'yield saves discards isReverted',
  ],
  [
    'a disk from after a revert',
    storage([{ ...REVERT, clusterId: 'z' }, A, B], ['3-2-99']),
    disk(),
    'yield saves',
  ],
  [
    'a disk that a recovery has given up',
    storage([{ ...A, clusterId: PARENT }, RECOVERED], ['2-2-99']),
    disk({ log: log(20, PARENT) }),
    'yield saves discards',
  ],
  [
    'one machine after its successor',
    storage([A, B], ['2-2-99-final']),
    machine(),
    'yield discards',
  ],
  [
    'one machine after a release command',
    storage([A, COMMAND], ['2-2-99']),
    machine(),
    'yield discards',
  ],
  [
    'a spare',
    storage([A, { ...B, parent: '' }], ['2-2-99']),
    disk({ log: log(0) }),
    'yield discards',
  ],
  [
    'a disk that only a claim has kept',
    storage([A, { ...B, keptIndex: 20 }, B], ['3-2-99']),
    disk(),
    'yield saves',
  ],
  [
    'a disk that its grandchild does not name',
    storage([A, { ...B, parent: 'z' }], ['2-2-99']),
    disk({ log: log(10) }),
    'yield saves',
  ],
  [
    'a disk with entries after its final backup',
    storage([A, B], ['1-1-10-final', '2-2-99']),
    disk(),
    'yield discards',
  ],
  [
    'one that was elected after it',
    storage([A, B], ['1-1-10-final', '2-2-99']),
    disk({ log: log(20, 'a', 2) }),
    'yield saves',
  ],
  [
    'one that has no more than that',
    storage([A, { ...B, keptIndex: 10 }], ['1-1-10-final', '2-2-99']),
    disk({ log: log(10, 'a', 2) }),
    'yield discards',
  ],
  [
    'a disk of the same epoch as a later one',
    storage([A, { ...A, term: 1 }, { ...B, parent: '' }], ['2-1-15', '3-2-99']),
    disk(),
    'yield saves',
  ],
];

const LEADERS: readonly Row[] = [
  [
    "the next leader of a replica's bootstrap",
    storage([{ ...CLAIM, replica: 'r1' }], []),
    as('serving', { log: log(20, BY_R1) }),
    'resume',
  ],
  ['a disk whose peers have a leader', LIVING, disk(running('other')), 'wait election'],
  [
    'a leader on an old copy of its disk',
    LIVING,
    as('sealed', { log: log(5) }),
    'yield saves discards',
  ],
  [
    'such a leader of fixed peers',
    LIVING,
    as('serving', { log: log(5), mayYield: false }),
    'wait deposed',
  ],
  ['a deposed leader that stops', LIVING, as('stopping', { log: log(5) }), 'wait deposed'],
  ['a leader that gets its first storage', NEW, as('serving'), 'claim resume'],
  [
    'a leader whose claim has won',
    storage([{ ...A, claim: 'mine' }], []),
    as('sealed', won()),
    'resume',
  ],
  [
    'a leader after its own bootstrap',
    storage([{ ...CLAIM, replica: 'me' }], []),
    as('serving', named('me')),
    'resume',
  ],
  [
    "a leader behind another's bootstrap",
    storage([{ ...CLAIM, replica: 'you' }], []),
    as('serving', named('me')),
    'wait owner',
  ],
  [
    'one whose process has claimed for a successor',
    storage([{ ...CLAIM, replica: 'me', parent: 'n' }], []),
    as('serving', named('me')),
    'wait owner',
  ],
  [
    'one whose process has begun another cluster',
    storage([{ ...B, replica: 'me' }], []),
    as('serving', named('me')),
    'wait owner',
  ],
  [
    'a leader with a record of an earlier epoch only',
    storage([A, B], ['1-1-10']),
    as('serving'),
    'wait owner',
  ],
];

const SURVIVORS: readonly Row[] = [
  ['the claim of a revert', storage([A, { ...CLAIM, start: 'revert' }], []), won(), 'begin'],
  ['a claim after a final backup', storage([A, CLAIM], ['1-1-10-final']), {}, 'wait owner'],
  ['a survivor without a record', NEW, other({}), 'wait survivor'],
  [
    'one of a later term within a final backup',
    STOPPED,
    other({ log: log(10, 'a', 2), isManual: true }),
    'claim begin',
  ],
  ['a follower in an election', LIVING, { ...survivor, ...running('own') }, 'wait election'],
  ['peers that have had no time', silent(30), running('unknown'), 'wait election'],
  [
    'one of two voters with such peers',
    LIVING,
    { ...half, ...running('unknown') },
    'wait election',
  ],
  ['one of two after a final backup', STOPPED, half, 'wait owner'],
  ['one of two beside 0.6.0', LEGACY, { ...half, ...peers({ agree: false }) }, 'wait discovery'],
  ['once discovery agrees', LEGACY, half, 'claim continue'],
  ['one of two without a record', NEW, { ...half, ...peers({ agree: false }) }, 'wait discovery'],
  [
    'one of two that needs no discovery',
    LIVING,
    { ...half, ...peers({ agree: false }) },
    'claim continue',
  ],
  ['a lapsed claim to begin', storage([A, CLAIM], []), { ...half, ...won(false) }, 'wait owner'],
  ['a newcomer that marks for a better survivor', silent(10), other({}), 'mark'],
  ['a newcomer that waits for one', LIVING, other({}), 'wait survivor'],
  ['a worse survivor', silent(30), other({ isAhead: false }), 'claim begin'],
  ['one that the backup covers', silent(30), other({ log: log(10) }), 'claim begin'],
  ['a spare without a backup', storage([A], [], 30), other({ log: log(0) }), 'claim begin'],
  ['an outdated disk', storage([A, B], ['2-2-99'], 30), other({ isManual: true }), 'claim begin'],
  ['a disk without a record', NEW, { ...survivor, ...manual }, 'wait person'],
  ['a disk after a final backup', STOPPED, { ...survivor, ...manual }, 'wait person'],
  ['a disk after a crash', silent(30), { ...survivor, ...manual }, 'wait person'],
  ['a spare after a crash', silent(30), spare, 'wait person'],
  ['a spare after a final backup', storage([A], ['1-1-10-final'], 30), spare, 'claim begin'],
  ['a newcomer that may not recover', silent(30), manual, 'claim begin'],
  [
    'a survivor that has no more than the backup',
    silent(25),
    { ...survivor, log: log(10) },
    'mark',
  ],
  [
    'one that a final backup covers after 25 s',
    storage([A], ['1-1-10-final'], 25),
    survivor,
    'mark',
  ],
  [
    'a closed port whose disk may always return',
    silent(30),
    peers({ missing: 'closed' }),
    'wait discovery',
  ],
  [
    'one whose time has passed',
    silent(75),
    { ...peers({ missing: 'closed' }), returnMs: 75_000 },
    'claim begin',
  ],
  ['no closed port', silent(30), { returnMs: 75_000 }, 'claim begin'],
  [
    'after a killed restart on disks',
    storage([A, { ...CLAIM, start: 'resume' }], [], 25),
    {},
    'mark',
  ],
  ['after a killed first start', storage([A, { ...CLAIM, parent: '' }], [], 25), {}, 'mark'],
  ['after a cluster that has run', storage([A, B], [], 25), {}, 'mark'],
];

export const ROWS: readonly Row[] = [
  ...OUTSIDERS,
  ...OUTDATED,
  ...LEADERS,
  ...SURVIVORS,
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
