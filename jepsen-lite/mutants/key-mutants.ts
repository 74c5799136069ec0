/** Bugs in the calls that set or keep the TTL of a key, and in `update`. */
import type { Mutant } from './mutant.ts';

export const keyMutants: readonly Mutant[] = [
  {
    id: 'counter-ttl',
    breaks: 'an increment creates its key without the TTL',
    foundBy: 'workload',
    file: 'src/registry/commands/txn-plan.js',
    text: 'ttlMs: op.ttlMs ?? 0',
    replacement: 'ttlMs: 0',
    workload: 'own-keys',
  },
  {
    id: 'expire-longer',
    breaks: 'expire never shortens a TTL',
    foundBy: 'workload',
    file: 'src/registry/commands/transactions.js',
    text: 'record, expiryAfter(store, step));',
    replacement: 'record, Math.max(record.expiresAt ?? 0, expiryAfter(store, step)));',
    workload: 'own-keys',
  },
  {
    id: 'keep-no-ttl',
    breaks: 'a put with keepTtl gives its TTL to a key that had none',
    foundBy: 'workload',
    file: 'src/registry/commands/keys.js',
    text: 'if (kept !== undefined)',
    replacement: 'if (kept?.expiresAt !== undefined)',
    workload: 'own-keys',
  },
  {
    id: 'update-ttl',
    breaks: "an update removes the key's TTL",
    foundBy: 'workload',
    file: 'src/client/transactions/updates.js',
    text: 'keepsTtl ? KEEP_TTL :',
    replacement: 'keepsTtl ? { ttlMs: 0 } :',
    workload: 'own-keys',
  },
  {
    id: 'update-lost',
    breaks: 'an update overwrites a change that came after its read',
    foundBy: 'register',
    file: 'src/client/transactions/updates.js',
    text: '.equals(before?.modRevision ?? 0)',
    replacement: '.notEquals(1)',
    workload: 'compare-and-swap',
  },
];
