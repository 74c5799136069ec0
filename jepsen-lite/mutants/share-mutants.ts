/** Bugs of processes that share one store. */
import { ONE_MACHINE, type Mutant } from './mutant.ts';

const STORE = 'src/embed/backends/one-machine/shared-store.js';

const bugs: readonly Mutant[] = [
  {
    id: 'share-no-release',
    breaks: 'a holder keeps the lock of the store after its node has ended',
    foundBy: 'takeover',
    file: STORE,
    text: 'await lock.release();',
    replacement: '',
  },
  {
    id: 'share-stale-address',
    breaks: 'calls fail if another cluster has taken the port of a killed holder',
    foundBy: 'lock-kept',
    file: STORE,
    text: "code === 'wrong-cluster' ? undefined : code",
    replacement: 'code',
  },
  {
    id: 'share-first-level',
    breaks: 'a store whose first holder ended early stays at a level without jobs',
    foundBy: 'dates-run',
    file: STORE,
    text: 'await node.change(',
    replacement: 'void (',
  },
  {
    id: 'share-undated',
    breaks: 'a schedule that is declared right after the raise of such a store begins in 1970',
    foundBy: 'date-due',
    file: 'src/node/engine.js',
    text: "entry.type === 'membership' && this.leaderSide.isActive",
    replacement: 'false',
  },
  {
    id: 'share-late-backup',
    breaks: 'a holder saves its latest writes only after its service has drained',
    foundBy: 'write-kept',
    file: 'src/embed/backends/one-machine/local-backups.js',
    text: 'backups.hurry(Infinity)',
    replacement: 'undefined',
  },
  {
    id: 'direct-mid-command',
    breaks: 'a direct read is served in the middle of a long command',
    foundBy: 'read-atomic',
    file: 'src/node/running-state.js',
    text: '!applier.isReadable',
    replacement: 'false',
  },
];

export const shareMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  workload: ONE_MACHINE,
}));
