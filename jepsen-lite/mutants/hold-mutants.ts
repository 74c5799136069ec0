/** Bugs between the cluster's grant of a lock and the user's function. */
import type { Mutant } from './mutant.ts';

const bugs: readonly Mutant[] = [
  {
    id: 'hold-nested',
    breaks: 'the end of a nested hold releases the lock',
    file: 'src/client/locks/transitions.js',
    text: 'if (isPinned(entry, token))',
    replacement: "if (isPinned(entry, token) && (kind !== 'function' || grant?.phase !== 'held'))",
  },
  {
    id: 'hold-shared',
    breaks: 'callers of one client that name no session share a lock',
    file: 'src/client/locks/lock-calls.js',
    text: 'return this.#locks.turns.take(name, request, queued, (one) =>',
    replacement: 'return Promise.resolve(request).then((one) =>',
  },
  {
    id: 'hold-unfenced',
    breaks: 'the former holder of a lock changes its key',
    file: 'src/client/locks/fences.js',
    text: 'const user = fenceOf(entry.state, takesLock);',
    replacement: 'const user = undefined;',
  },
  {
    id: 'hold-unsorted',
    breaks: 'withLock takes a list of locks in the given order',
    file: 'src/client/locks/lock-list.js',
    text: '.toSorted()',
    replacement: '',
  },
  {
    id: 'hold-first-limit',
    breaks: 'a semaphore admits callers by the limit of its first holder',
    file: 'src/registry/store/lock-queue.js',
    text: '<= terms.limit',
    replacement: '<= this.first.terms.limit',
  },
  {
    id: 'hold-mutex-joined',
    breaks: 'a caller with a limit is admitted beside the holder of a mutex',
    file: 'src/registry/store/lock-queue.js',
    text: 'held.mode !== terms.mode',
    replacement: "held.mode !== terms.mode && terms.mode !== 'semaphore'",
  },
  {
    id: 'leader-unleased',
    breaks: 'the signal of a leadership aborts only when the node steps down',
    file: 'src/node/calls/watched-lease.js',
    text: 'this.#raft.uncontestedTicks(this.#leftTicks)',
    replacement: 'Infinity',
  },
  {
    id: 'write-order',
    breaks: 'the writes of a client take effect as they arrive',
    file: 'src/client/calls/registry-calls.js',
    text: "supports(this.link.level ?? 0, 'orderedWrites')",
    replacement: 'false',
  },
];

export const holdMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  workload: 'holds',
  nodes: 3,
  extras: [],
}));
