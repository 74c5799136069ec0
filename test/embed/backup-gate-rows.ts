/** The rows of the gate. Each condition in `gate.ts` and `standing.ts` decides at least one. */
import { seedDigestOf } from '../../src/backups/catalog.ts';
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
const survivor = as('leaderless');
const won = () => ({ claim: { id: 'mine', isFresh: true } });
const disk = (more = {}) => as('closed', more);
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
const FROM_NEWEST = { digest: seedDigestOf(OF_PARENT.backups[0]!), ancestors: [PARENT] };
const RECOVERED = { ...B, clusterId: recovered(1).log.clusterId, parent: PARENT };
/** The record of the cluster `PARENT` has been thinned out. */
const OF_HEIR = storage([RECOVERED], ['1-2-99']);
const unrecorded = { ...survivor, log: log(20, PARENT) };
const COMMAND = { ...B, members: [], isEphemeral: true };
const REVERT = { ...B, start: 'revert' };
const BY_R1 = newClusterId('shop', new Map([['r1' as NodeId, 'store']]), undefined, 0);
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
  ['a drill', STOPPED, { copySign: 'drill' }, 'fail drill'],
  ['a drill after a crash', silent(15), { copySign: 'drill' }, 'fail drill'],
  [
    'a replica with `restore` that has not found its cluster yet',
    { ...LIVING, hasChanged: true },
    { copySign: 'drill' },
    'wait owner',
  ],
  ['a laptop', { ...STOPPED, hasChanged: true }, { copySign: 'development' }, 'fail development'],
  [
    'a second volume',
    { ...STOPPED, hasChanged: true, watchedMs: 0 },
    { copySign: 'unsure' },
    'wait owner',
  ],
  [
    'a laptop that has waited for a revert',
    { ...storage([A, REVERT], ['2-2-99-final']), hasChanged: true },
    { copySign: 'development' },
    'claim begin',
  ],
  ['a laptop after a stop', STOPPED, { copySign: 'development' }, 'claim begin'],
  ['a restore on an unused storage', NEW, { copySign: 'drill' }, 'claim begin'],
  [
    'its own claim',
    { ...storage([A, CLAIM], []), hasChanged: true },
    { copySign: 'development', ...won() },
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
  ['a restored cluster', OF_PARENT, as('serving', restored), 'wait restored'],
  ['a restored disk', OF_PARENT, disk(restored), 'fail restored'],
  ['one that adopts a secret', OF_PARENT, disk({ ...restored, adopts: 's' }), 'fail restored'],
  [
    'an intended restore',
    OF_PARENT,
    as('serving', { ...restored, adopts: PARENT }),
    'claim resume',
  ],
  [
    'one whose secret is lost too',
    OF_PARENT,
    as('serving', { ...restored, adopts: PARENT, secrets: ['t'] }),
    'claim resume',
  ],
  [
    'a restored cluster that has claimed the storage',
    storage(
      [
        { ...A, clusterId: PARENT },
        { ...A, ...restored.log, term: 0 },
      ],
      ['1-1-10-final'],
    ),
    as('serving', restored),
    'resume',
  ],
  [
    'a start from the newest backup whose claim names another host',
    storage(
      [
        { ...A, clusterId: PARENT },
        { ...CLAIM, members: [] },
      ],
      ['1-1-10-final'],
      20,
    ),
    as('sealed', {
      log: log(99, newClusterId('shop', new Map([['m' as NodeId, 's']]), FROM_NEWEST, 1)),
    }),
    'claim resume',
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
  ['a follower without a record', OF_HEIR, { ...unrecorded, ...running('own') }, 'wait election'],
  [
    'one that has not heard yet',
    OF_HEIR,
    { ...unrecorded, ...running('unknown') },
    'wait election',
  ],
  ['one without a leader', OF_HEIR, unrecorded, 'yield saves discards'],
  ['a follower of a replaced leader', SUCCEEDED, { ...survivor, ...running('own') }, 'yield saves'],
  [
    'a serving leader, which may write more',
    SUCCEEDED,
    as('serving', { log: log(10) }),
    'yield saves',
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
  ['a leader on an old copy of its disk', LIVING, as('sealed', { log: log(5) }), 'yield saves'],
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

export const ROWS: readonly Row[] = [
  ...OUTSIDERS,
  ...OUTDATED,
  ...LEADERS,
  ['an unused storage, after another replica', NEW, peers({ defers: true }), 'wait election'],
  ['that with `init`', NEW, { ...peers({ defers: true }), consent: 'init' }, 'claim begin'],
  ['a final backup, after another replica', STOPPED, peers({ defers: true }), 'claim begin'],
  ['a disk without the storage', 'failed', disk(), 'resume'],
  ['a sealed leader without it', 'failed', as('sealed'), 'wait storage'],
  ['one that may have a final backup', 'failed', as('sealed', { seal: 'closed' }), 'wait storage'],
  ['one that has none', 'failed', as('sealed', { seal: 'open' }), 'resume'],
  ['an empty disk beside an open seal', 'failed', { seal: 'open' }, 'wait storage'],
  ['another secret', STOPPED, { secrets: ['t'] }, 'fail secret'],
  ['another secret on the own disk', STOPPED, disk({ secrets: ['t'] }), 'resume'],
  [
    'any secret after 0.6.0',
    storage([{ ...A, ...OF_0_6 }], ['1-1-10-final']),
    { secrets: [] },
    'claim begin',
  ],
  ['a laptop', storage([{ ...A, rank: 2 }], []), {}, 'fail development'],
  ['a replaced leader', SUCCEEDED, as('serving'), 'yield saves'],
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
  ['its replacement', STOPPED, peers({ survivors: [log(20, 'x')] }), 'wait two-clusters'],
  ['a cut-off disk', LIVING, survivor, 'wait owner'],
  ['the owner', LIVING, as('serving'), 'resume'],
  ['a restarted leader', LIVING, as('sealed'), 'claim resume'],
  ['one machine', storage([{ ...A, members: [] }], []), as('sealed'), 'resume'],
  [
    'one whose final backup may still arrive',
    storage([{ ...A, members: [] }], []),
    as('sealed', { seal: 'closed' }),
    'claim resume',
  ],
  ['a leader behind a claim', storage([A, CLAIM], [], 15), as('sealed'), 'wait owner'],
  ['a leader behind a dead claim', storage([A, CLAIM], [], 20), as('sealed'), 'claim resume'],
  [
    'a leader elected after the final backup',
    STOPPED,
    as('stopping', { sealedIndex: 10 }),
    'ended',
  ],
  ['a leader with writes after it', STOPPED, as('stopping'), 'claim resume'],
  ['a claim that has won', storage([A, CLAIM], []), won(), 'begin'],
  [
    'a disk that its partner has left behind',
    storage([A, ALONE], ['2-1001-30']),
    disk(),
    'yield discards',
  ],
];
