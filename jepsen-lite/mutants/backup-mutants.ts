/** Bugs of automatic backups. */
import { BACKUPS, type Mutant } from './mutant.ts';

export const backupMutants: readonly Mutant[] = [
  {
    id: 'seal-accepts-writes',
    breaks: 'writes are acknowledged during the final backup',
    foundBy: 'writes-kept',
    file: 'src/registry/leader/leader-side.js',
    text: 'this.isSealed && isLeader',
    replacement: 'false',
    workload: BACKUPS,
  },
  {
    id: 'owner-ignored',
    breaks: 'new replicas claim the backups of a living cluster',
    foundBy: 'writes-kept',
    file: 'src/backups/gate.js',
    text: '(markCount + 1) * STEP_MS < forMs',
    replacement: 'false',
    workload: BACKUPS,
  },
  {
    id: 'restore-frees-locks',
    breaks: 'a cluster that begins from a backup grants locks that are still held',
    foundBy: 'one-holder',
    file: 'src/backups/restorer.js',
    text: "machine.beginHold(loss === 'none' ? Infinity : silentMs, date)",
    replacement: 'machine.view',
    workload: BACKUPS,
  },
  {
    id: 'downtime-uncounted',
    breaks: 'TTLs stand still while all replicas are stopped',
    foundBy: 'keys-expire',
    file: 'src/node/apply/downtime.js',
    text: '!this.#needsDate || this.#found === undefined',
    replacement: 'true',
    workload: BACKUPS,
  },
];
