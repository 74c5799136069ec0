/** Finds out whether a store is that of a registry, or of a state machine in its place. */
import { HoldfastError, MalformedBytesError, MIB } from '../../base/index.ts';
import type { LogIndex } from '../../raft/index.ts';
import { BLOCK_MARK, decodeCommand } from '../../registry/index.ts';
import type { ServerOptions } from './server-options.ts';

type LogStore = ServerOptions['store'];

type KnownKind = 'registry' | 'own-machine';

/** `unknown` if the store has no state yet, or its commands could be of both kinds. */
export type StoredKind = KnownKind | 'unknown';

const MARK_BYTES = 4;
/** Enough commands to recognize a log by. */
const SAMPLE_COMMANDS = 1000;

const WRONG_STARTS: Readonly<Record<KnownKind, string>> = {
  'own-machine':
    'this store holds a state machine of your own, not a registry: start its node in your ' +
    'program, with the option `stateMachine`',
  registry:
    'this store holds a registry, not a state machine in its place: leave `stateMachine` out, ' +
    'or give this node a store of its own',
};

/** Returns a check that fails the start of a node on a store of this kind. */
export function rejectingStartOn(kind: KnownKind): (store: LogStore) => Promise<void> {
  return async (store) => {
    if ((await storedKind(store)) !== kind) return;
    throw new HoldfastError('configuration-mismatch', WRONG_STARTS[kind]);
  };
}

/** Takes an open store. Its snapshot decides, or without one its first commands. */
export async function storedKind(store: LogStore): Promise<StoredKind> {
  const reader = await store.openSnapshot();
  try {
    if (reader === undefined || reader.meta.index === 0) return await kindOfLog(store);
    const head = Buffer.from(await reader.read(0, MARK_BYTES));
    const isRegistry = head.length === MARK_BYTES && head.readUInt32LE() === BLOCK_MARK;
    return isRegistry ? 'registry' : 'own-machine';
  } finally {
    await reader?.close();
  }
}

/** A client may send a registry some bytes that are no command, but hardly most of its log. */
async function kindOfLog(store: LogStore): Promise<StoredKind> {
  const verdicts: boolean[] = [];
  let next = store.firstIndex();
  while (next <= store.lastIndex() && verdicts.length < SAMPLE_COMMANDS) {
    const entries = await store.slice(next, store.lastIndex(), MIB);
    for (const { type, data } of entries) {
      if (type === 'command') verdicts.push(isRegistryCommand(data));
    }
    next = (next + entries.length) as LogIndex;
  }
  const readable = verdicts.filter(Boolean).length;
  if (2 * readable < verdicts.length) return 'own-machine';
  return readable > 0 && readable === verdicts.length ? 'registry' : 'unknown';
}

function isRegistryCommand(bytes: Uint8Array): boolean {
  try {
    decodeCommand(bytes);
    return true;
  } catch (error) {
    if (error instanceof MalformedBytesError) return false;
    throw error;
  }
}
