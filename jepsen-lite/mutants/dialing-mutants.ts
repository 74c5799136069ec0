/** Bugs of lookups, and of clients whose node is cut off. */
import type { Extra } from '../faults/extras.ts';
import type { Mutant } from './mutant.ts';

const CACHE = 'src/wire/host-cache.js';
const QUEUE = 'src/wire/lookup-queue.js';
const DETOUR = 'src/client/link/detour.js';
const LINK = 'src/client/link/retrying-link.js';

const ofNames: readonly Mutant[] = [
  {
    id: 'lookup-dropped',
    breaks: 'the result of a lookup that outlasts a connect timeout is dropped',
    foundBy: 'progress',
    file: QUEUE,
    text: 'this.#timers.setDeadline(KEEP_MS, forget);',
    replacement: "throw (forget(), new Error('the lookup took too long'));",
  },
  {
    id: 'lookup-unshared',
    breaks: 'each attempt to connect begins its own lookup',
    foundBy: 'lookups',
    file: CACHE,
    text: 'host.pending ??= ',
    replacement: 'host.pending = ',
    also: [
      { file: QUEUE, text: 'this.#shared.set(name, result);', replacement: '' },
      { file: QUEUE, text: 'turn.then(lookup)', replacement: 'lookup()' },
    ],
  },
  {
    id: 'lookup-parallel',
    breaks: 'lookups of different names fill the thread pool',
    foundBy: 'lookups',
    file: QUEUE,
    text: 'turn.then(lookup)',
    replacement: 'lookup()',
  },
  {
    id: 'lookup-forgotten',
    breaks: 'a failed lookup discards the last good addresses',
    foundBy: 'progress',
    file: CACHE,
    text: 'if (isUnknownName(error))',
    replacement: '',
  },
  {
    id: 'lookup-awaited',
    breaks: 'the last good addresses are used only after a slow lookup has failed',
    foundBy: 'progress',
    file: CACHE,
    text: '() => resolve(lastGood)',
    replacement: '() => {}',
  },
  {
    id: 'lookup-once',
    breaks: 'a name keeps its first addresses for ever',
    foundBy: 'progress',
    file: CACHE,
    text: 'host.lastGood = await',
    replacement: 'host.lastGood ??= await',
  },
];

const ofCutOffNodes: readonly Mutant[] = [
  {
    id: 'redial-none',
    breaks: 'a client whose node is cut off does not dial its single endpoint again',
    foundBy: 'progress',
    file: 'src/client/link/endpoints.js',
    text: 'isShared ? REDIALS : 1',
    replacement: '0',
  },
  {
    id: 'redial-address',
    breaks: 'a client takes all nodes behind one address for the same node',
    foundBy: 'progress',
    file: 'src/client/link/connector.js',
    text: 'this.#isSameNode(connection)',
    replacement: 'this.#main?.address === connection.address',
  },
  {
    id: 'detour-none',
    breaks: 'the program of a node that is cut off from the leader uses no other member',
    foundBy: 'progress',
    file: 'src/client/embedded.js',
    text: 'followLeader: false, others,',
    replacement: 'followLeader: false,',
  },
  {
    id: 'detour-watch',
    breaks: 'watches stay on the own node during a detour',
    foundBy: 'progress',
    file: LINK,
    text: 'this.#detour?.connection ?? this.#connector.current',
    replacement: 'this.#connector.current',
  },
  {
    id: 'detour-first',
    breaks: 'a detour tries only the first of the other members',
    foundBy: 'progress',
    file: DETOUR,
    text: 'phase.left',
    replacement: '[]',
  },
  {
    id: 'detour-endless',
    breaks: 'a detour goes on after the own node has recovered',
    foundBy: 'progress',
    file: DETOUR,
    text: 'if (!isCutOff(response))',
    replacement: "if (!isCutOff(response) && this.#phase.type !== 'away')",
  },
];

function withExtra(extra: Extra, bugs: readonly Mutant[]): Mutant[] {
  return bugs.map((bug) => ({ ...bug, workload: 'register', nodes: 3, extras: [extra] }));
}

export const dialingMutants: readonly Mutant[] = [
  ...withExtra('names', ofNames),
  ...withExtra('cutOffNodes', ofCutOffNodes),
];
