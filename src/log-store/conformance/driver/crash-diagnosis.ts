/**
 * Explains why a store did not recover from a crash: reads its driver directly, and compares the
 * content with the states between the driver's calls.
 */
import { messageOf } from '../../../base/index.ts';
import type { BlockMedium } from '../../block-medium.ts';
import { encodeIdentity } from '../../record-codec.ts';
import { snapshotIdIn } from './checked-driver.ts';
import { applyChange, blockKey, chunkKey, digestOf, isChunkKey } from './driver-model.ts';
import { RECORD_NAMES, recordKey, type Change, type ChangeHistory } from './driver-model.ts';

type Values = ReadonlyMap<string, string>;

async function recordsAndBlocks(driver: BlockMedium): Promise<Values> {
  const values = new Map<string, string>();
  for (const name of RECORD_NAMES) {
    const bytes = driver.getRecord(name);
    if (bytes !== undefined) values.set(recordKey(name), digestOf(bytes));
  }
  await driver.scanBlocks((first, bytes) => void values.set(blockKey(first), digestOf(bytes)));
  return values;
}

/** Returns the keys of the records and blocks that differ. */
function differingKeys(found: Values, state: Values): string[] {
  const keys = new Set([...state.keys(), ...found.keys()]);
  return [...keys].filter((key) => !isChunkKey(key) && found.get(key) !== state.get(key));
}

/** Describes a chunk of the current snapshot that the driver has lost, if there is one. */
function lostChunk(driver: BlockMedium, state: Values): string | undefined {
  const id = snapshotIdIn(driver.getRecord('snapshot'));
  if (id === undefined) return undefined;
  for (let at = 0; state.has(chunkKey(id, at)); at++) {
    let bytes: Uint8Array | undefined;
    try {
      bytes = driver.readChunk(id, at);
    } catch {
      // Reported like a missing chunk.
    }
    if (bytes !== undefined && digestOf(bytes) === state.get(chunkKey(id, at))) continue;
    const loss = `${chunkKey(id, at)} is ${bytes === undefined ? 'missing' : 'incomplete'}`;
    return `\`putChunk\` was not durable by the end of the next commit: ${loss}`;
  }
  return undefined;
}

/** Describes `found` if it is the state before a commit, plus a part of the commit. */
function partOf(change: Change, found: Values, before: Values): string | undefined {
  const changed = differingKeys(found, before);
  const isPart = changed.every((key) =>
    change.some(([one, digest]) => one === key && digest === (found.get(key) ?? null)),
  );
  const undone = [...new Map(change)].find(([key, digest]) => digest !== (found.get(key) ?? null));
  if (!isPart || changed.length === 0 || undone === undefined) return undefined;
  const did = `${found.has(changed[0]!) ? 'stored' : 'removed'} ${changed[0]}`;
  const didNot = `${undone[1] === null ? 'remove' : 'store'} ${undone[0]}`;
  return `\`commit\` is not atomic: it ${did}, but did not ${didNot}`;
}

async function compare(driver: BlockMedium, history: ChangeHistory): Promise<string | undefined> {
  const { changes, durable } = history;
  const found = await recordsAndBlocks(driver);
  const state = new Map<string, string>();
  let lost: string | undefined;
  let partial: string | undefined;
  for (let count = 0; count <= changes.length; count++) {
    const differing = differingKeys(found, state);
    if (count === durable) [lost] = differing;
    if (count >= durable && differing.length === 0) return lostChunk(driver, state);
    const next = changes[count] ?? [];
    if (count >= durable) partial ??= partOf(next, found, state);
    applyChange(state, next);
  }
  if (partial !== undefined || durable === 0 || lost === undefined) return partial;
  const method = lost === recordKey('identity') ? 'open' : 'commit';
  const loss = `${lost} ${found.has(lost) ? 'is not as acknowledged' : 'is missing'}`;
  return `\`${method}\` had returned, but was not durable: ${loss}`;
}

/** Returns what the closed driver of a crashed store did wrong, or undefined if that is unclear. */
export async function diagnoseCrash(
  driver: BlockMedium,
  history: ChangeHistory,
): Promise<string | undefined> {
  let step = '`open` threw';
  try {
    await driver.open(encodeIdentity('diagnosis'));
    step = '`getRecord` or `scanBlocks` failed';
    return await compare(driver, history);
  } catch (error) {
    return `${step} after the crash: ${messageOf(error)}`;
  } finally {
    await (async () => driver.close())().catch(() => {});
  }
}
