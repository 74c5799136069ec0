/**
 * Bugs in the registry's guarantees beyond those of a log, and bugs that other systems have had.
 */
import type { Mutant } from './mutant.ts';

/** The workload in which clients check everything about their own keys. */
const OWN_KEYS = 'own-keys';

export const registryMutants: readonly Mutant[] = [
  {
    id: '42',
    breaks: 'a node forgets its vote when it steps down within the same term',
    file: 'src/raft/transitions.js',
    text: 'if (!sameTerm)\n        core.adoptTerm(term);',
    replacement:
      'if (!sameTerm)\n        core.adoptTerm(term);\n    else core.votedFor = undefined;',
    explored: { isEmpty: true, timeouts: 1 },
  },
  {
    id: '43',
    breaks: 'leases stay valid during and after a transfer of leadership',
    file: 'src/raft/reads.js',
    text: 'role.transfer !== undefined || role.leaseVoid)',
    replacement: 'false)',
    workload: 'lease',
    explored: { ticks: 3, transfers: 1 },
  },
  {
    id: '44',
    breaks: 'a retried command is applied twice',
    file: 'src/registry/apply.js',
    text: "if (verdict.type === 'answered')\n        return verdict.result;",
    replacement: '',
  },
  {
    id: 'late-command',
    breaks: 'the last acknowledged command is applied again when a duplicate arrives',
    file: 'src/registry/store/dedup-window.js',
    text: 'if (sequence <= this.#floor) {',
    replacement: 'if (sequence < this.#floor) {',
    extras: ['lateCommands'],
  },
  {
    id: '45',
    breaks: 'a new leader gives sessions only half of their TTL',
    file: 'src/registry/leader/leases.js',
    text: 'this.opened(id, ttlMs, time',
    replacement: 'this.opened(id, ttlMs / 2, time',
  },
  {
    id: '46',
    breaks: 'readers overtake a waiting writer',
    file: 'src/registry/store/lock-queue.js',
    text: 'return this.waiting.size === 0 && this.#isCompatibleWithHolders(terms);',
    replacement: 'return this.#isCompatibleWithHolders(terms);',
  },
  {
    id: '47',
    breaks: 'a semaphore grants one permit too many',
    file: 'src/registry/store/lock-queue.js',
    text: 'this.permits + terms.permits <= terms.limit',
    replacement: 'this.permits + terms.permits <= terms.limit + 1',
  },
  {
    id: '48',
    breaks: 'only the first ephemeral key of a session is removed with it',
    file: 'src/registry/commands/session-cleanup.js',
    text: 'of yield* sortByKey(session.keys)',
    replacement: 'of (yield* sortByKey(session.keys)).slice(0, 1)',
  },
  {
    id: '49',
    breaks: 'a monitor is not notified when its entry ends',
    file: 'src/registry/commands/table-cleanup.js',
    text: "const type = edge.edge === 'monitor' ? 'down' : 'exit';",
    replacement: "if (edge.edge === 'monitor') return;\n    const type = 'exit';",
  },
  {
    id: '50',
    breaks: 'only the first comparison of a transaction counts',
    file: 'src/registry/commands/txn-plan.js',
    text: 'const compare of txn.compares)',
    replacement: 'const compare of txn.compares.slice(0, 1))',
  },
  {
    id: '51',
    breaks: 'a live watch receives only the first change of a revision',
    file: 'src/server/watches/live-watches.js',
    text: 'if (newest?.revision === revision)\n                newest.events.push(event);',
    replacement: 'if (newest?.revision === revision) void event;',
  },
  {
    id: '65',
    breaks: "an increment removes the key's TTL",
    file: 'src/registry/commands/transactions.js',
    text: 'expiresAt: before?.expiresAt,',
    replacement: 'expiresAt: undefined,',
    workload: OWN_KEYS,
  },
  {
    id: '66',
    breaks: 'a non-ephemeral put leaves the key attached to its previous session',
    file: 'src/registry/commands/keys.js',
    text: 'session: ephemeral ? session : NO_SESSION,',
    replacement: 'session: ephemeral ? session : (store.find(key)?.live?.session ?? 0),',
    workload: OWN_KEYS,
  },
  {
    id: '67',
    breaks: 'keys expire before their TTL has passed',
    file: 'src/registry/store/expiry-queue.js',
    text: 'top.latest.expiresAt <= time',
    replacement: 'top.latest.expiresAt <= time + 200',
    workload: OWN_KEYS,
  },
  {
    id: '68',
    breaks: 'an updated key gets a new create revision',
    file: 'src/registry/store/mvcc-store.js',
    text: 'before === undefined ? revision : before.createRevision',
    replacement: 'revision',
    workload: OWN_KEYS,
  },
  {
    id: '69',
    breaks: 'history is compacted while a snapshot still reads it',
    file: 'src/registry/store/compaction.js',
    text: 'target = Math.min(target, pin.compactRevision);',
    replacement: 'void pin;',
    workload: 'set',
  },
  {
    id: 'machine-repeated',
    breaks: "a retried command of a user's state machine is applied twice",
    file: 'src/registry/apply.js',
    text: "if (verdict.type === 'answered')\n        return verdict.result;",
    replacement:
      "if (verdict.type === 'answered' && command.type !== 'machine')\n" +
      '        return verdict.result;',
    workload: 'machine-counters',
  },
  {
    id: 'machine-refused',
    breaks: 'a state machine keeps the changes of a command that the registry rejects',
    file: 'src/registry/commands/machines.js',
    text: 'open.rollBack();\n        return result;',
    replacement: 'return result;',
    workload: 'machine-bank',
  },
  {
    id: 'machine-early',
    breaks: 'state machines keep their changes from a transaction that is rejected',
    file: 'src/registry/commands/transactions.js',
    text: 'machines?.rollBack();',
    replacement: 'machines?.keep();',
    workload: 'machine-bank',
  },
  {
    id: 'timer-cancelled',
    breaks: 'a timer fires although it was cancelled',
    file: 'src/registry/commands/machine-records.js',
    text: "store.remove(store.find(key), 'request', node);",
    replacement: 'void key;',
    workload: 'machine-timers',
  },
];
