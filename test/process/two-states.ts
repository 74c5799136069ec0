/**
 * Fills a registry up to this process's memory limit, and restores a second one from its snapshot
 * beside the first, as a follower does. Sends its parent the number of records.
 */
import { encodeCommand, RegistryStateMachine, type SessionId } from '../../src/registry/index.ts';
import { stateBudget } from '../../src/server/lifecycle/state-budget.ts';

// A node has the whole program in its heap, too.
await import('../../src/index.ts');

const NOTHING = new Uint8Array(0);
const NO_SESSION = 0 as SessionId;
const { heapBytes } = stateBudget(undefined);
const kind = process.argv[2];
const value = new Uint8Array(kind === 'long' ? 600 : 200).fill(65);

const machine = new RegistryStateMachine();
let index = 0;
let records = 0;

function apply(command: Parameters<typeof encodeCommand>[1], session = NO_SESSION): void {
  const header = { session, sequence: session === 0 ? 0 : 1, acknowledged: 0, node: 'a' };
  const context = { index: ++index, term: 1, time: 1_800_000_000_000 + index };
  machine.apply(encodeCommand(header, command), context);
  machine.feed.skipEvents();
}

while (machine.memory.heapBytes < heapBytes) {
  const key = `a key of common length/${++records}`;
  const ephemeral = kind === 'sessions';
  if (ephemeral) {
    apply({ type: 'openSession', ttlMs: 60_000, label: '', metadata: NOTHING, trapExits: false });
  }
  const session = ephemeral ? (index as SessionId) : NO_SESSION;
  apply({ type: 'put', key, value, ttlMs: 0, ephemeral, lock: false }, session);
}

const restorer = machine.restorer();
for (const chunk of machine.snapshotChunks()) restorer.push(chunk);
restorer.finish();
process.send?.(records);
