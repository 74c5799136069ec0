/** The gate's rows for a new cluster, and for one that may lack acknowledged writes. */
import { ancestorsOfRestored, RECOVERED_SEED, withRecovery } from '../../src/base/index.ts';
import { WITHOUT_PEERS } from '../../src/replica/index.ts';
import { newClusterId } from '../../src/node/bootstrap/shared-settings.ts';
import type { NodeId } from '../../src/node/index.ts';
import type { ROWS } from './backup-gate-rows.ts';
import { storage } from './backup-gate-storage.ts';

const A = { clusterId: 'a', start: 'begin', beat: 9, members: ['a:1'], secrets: ['s'] };
const B = { ...A, clusterId: 'b', parent: 'a', keptIndex: 10 };
/** The first claim of replicas that begin a cluster. */
const CLAIM = { ...B, clusterId: '', claim: 'mine', replica: 'me' };
const [FINAL, LAST] = [['1-1-10-final'], ['1-1-10']];

const crashed = (seconds: number) => storage([A], LAST, seconds);
const after = (...later: object[]) => storage([A, ...later], FINAL, 30);
const [STOPPED, NEW] = [storage([A], FINAL), storage([], [])];
const log = (index = 20, clusterId = 'a', term = 1) => ({ clusterId, term, index });
const peers = (some: object) => ({ peers: { ...WITHOUT_PEERS.peers, ...some } });
const beside = (other = log()) => peers({ survivors: [other] });
const claimed = (isFresh = true) => ({ claim: { id: 'mine', isFresh } });
const survivor = { node: 'leaderless', log: log() } as const;
const sealed = { node: 'sealed', log: log() } as const;
const initial = { ...sealed, log: { ...log(20, 'n'), bootstrapper: 'me' }, ...claimed() };
const FIRST_ID = newClusterId('shop', new Map([['me' as NodeId, 's']]), undefined, 0);
const SUCCESSOR_ID = withRecovery(
  newClusterId(
    'shop',
    new Map([['me' as NodeId, 't']]),
    { digest: RECOVERED_SEED, ancestors: ancestorsOfRestored(FIRST_ID) },
    99,
  ),
  { date: Date.UTC(2030, 0, 2), keptDate: 0, keptRevision: 1 },
);
const [INIT, REVERT] = [{ consent: 'init' }, { consent: 'revert' }] as const;

export const LOSS_ROWS: typeof ROWS = [
  ['the first start', NEW, {}, 'claim begin'],
  ['one that discovery holds up', NEW, peers({ agree: false }), 'wait init'],
  ['such a start with init', NEW, { ...peers({ agree: false }), ...INIT }, 'claim begin'],
  ['a record without a backup', storage([A], [], 30), {}, 'wait init'],
  ['such a record with init', storage([A], [], 30), INIT, 'claim begin'],
  ['a killed first start', storage([CLAIM], [], 30), {}, 'claim begin'],

  ['a final backup', STOPPED, peers({ agree: false }), 'claim begin'],
  ['an unlisted process', STOPPED, { isEligible: false }, 'wait init'],
  ['a living owner', crashed(14), {}, 'wait owner'],
  ['a crash', crashed(15), {}, 'wait revert'],
  ['a crash long ago', crashed(86_400), {}, 'wait revert'],
  ['init after a crash', crashed(30), INIT, 'wait revert'],
  ['a crash whose record is deleted', storage([], LAST), {}, 'wait revert'],
  ['an early revert', crashed(29), REVERT, 'wait owner'],
  ['a revert after a stop', STOPPED, REVERT, 'claim begin'],
  ['a revert', crashed(30), REVERT, 'claim begin'],
  ['a killed revert', storage([A, { ...B, start: 'revert' }], LAST, 30), {}, 'wait revert'],

  ['a start that still loads', storage([A, CLAIM], FINAL, 14), {}, 'wait owner'],
  ['one that was killed between its claims', storage([A, CLAIM], FINAL, 15), {}, 'claim begin'],
  ['two such starts', after(CLAIM, CLAIM), {}, 'claim begin'],
  ['one that was killed after both', after(CLAIM, B), {}, 'wait revert'],
  ['disks that have restarted', after({ ...A, start: 'resume' }), {}, 'wait revert'],
  ['a killed start after those', after({ ...A, start: 'resume' }, CLAIM), {}, 'wait revert'],
  ['one machine that has begun', after({ ...CLAIM, members: [] }), {}, 'wait revert'],
  ['a damaged record', after({}), {}, 'wait revert'],
  [
    'a missing record',
    { ...after(), records: after(B, CLAIM).records.filter(({ epoch }) => epoch !== 2) },
    {},
    'wait revert',
  ],

  ['a lapsed claim', storage([A, CLAIM], FINAL), claimed(false), 'wait owner'],
  ['a claim that has lost', storage([A, { ...CLAIM, claim: 'x' }], FINAL), claimed(), 'wait owner'],
  ['the second claim', after(CLAIM), initial, 'claim resume'],
  ['once that has won', after(CLAIM, { ...CLAIM, clusterId: 'n' }), initial, 'resume'],
  [
    'a disk that has never served',
    storage([CLAIM, B], ['2-2-99']),
    { ...initial, node: 'closed' },
    'yield discards',
  ],
  [
    'a recovery by the replica that had the first claim',
    storage([CLAIM, { ...CLAIM, clusterId: FIRST_ID }], ['2-2-10'], 30),
    { ...sealed, log: { ...log(99, SUCCESSOR_ID, 3), bootstrapper: 'me' } },
    'claim resume',
  ],
  [
    'its claim for the next cluster',
    storage([CLAIM, { ...CLAIM, clusterId: FIRST_ID }, CLAIM], ['2-2-10-final'], 30),
    initial,
    'claim resume',
  ],
  ['disks behind a killed start', after(CLAIM), sealed, 'claim resume'],
  ['disks behind a cluster that may have served', after(CLAIM, B), sealed, 'wait revert'],
  [
    'a cluster that serves behind it',
    after(CLAIM, B),
    { ...sealed, node: 'serving' },
    'claim resume',
  ],

  [
    'a follower in an election',
    crashed(30),
    { ...survivor, ...peers({ running: 'own' }) },
    'wait election',
  ],
  ['a newcomer in one', crashed(30), peers({ running: 'other' }), 'wait election'],
  ['peers that have had no time', STOPPED, peers({ running: 'unknown' }), 'wait election'],
  ['a disk after a crash', crashed(30), survivor, 'wait survivor'],
  ['a disk after a final backup', STOPPED, survivor, 'wait survivor'],
  ['a spare after a crash', crashed(30), { ...survivor, log: log(0) }, 'wait survivor'],
  ['a spare after a final backup', STOPPED, { ...survivor, log: log(0) }, 'yield discards'],
  ['a newcomer beside a disk', crashed(30), beside(), 'wait survivor'],
  ['beside one without a record', NEW, { ...beside(), ...INIT }, 'wait survivor'],
  ['beside one that a final backup covers', STOPPED, beside(), 'claim begin'],
  ['beside one of a later term within it', STOPPED, beside(log(10, 'a', 2)), 'claim begin'],
  ['beside one that was elected after it', STOPPED, beside(log(20, 'a', 2)), 'wait survivor'],
  ['beside an outdated one', storage([A, B], ['2-2-99-final']), beside(), 'claim begin'],
];
