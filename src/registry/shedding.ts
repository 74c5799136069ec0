/** Which commands an overloaded leader may reject. */
import { bytesToByteString } from '../base/index.ts';
import { commandsInBatch, decodeCommand, typeOfCommand } from './schema/codec/command.ts';
import { headerOf } from './schema/codec/header.ts';
import { JOBS } from './schema/job-types.ts';
import type { CommandHeader, RegistryCommand } from './schema/types.ts';

/** The writes that add to a load. Releases and an operator's commands are not among them. */
const LOAD: ReadonlySet<RegistryCommand['type'] | undefined> = new Set([
  'put',
  'delete',
  'persist',
  'txn',
  'lock',
  'openSession',
  'openLease',
  'machine',
  'mapPut',
  'mapRemove',
  'tableStore',
  'tableErase',
  'tableConnect',
] as const);

/** How a worker's request begins, which has the results of its jobs. */
const SYNC = '{"type":"sync"';

export const shedding: { mayBeShed: typeof mayBeShed; numberOf: typeof numberOf } = {
  mayBeShed,
  numberOf,
};

/** A batch passes if one of its commands must. */
function mayBeShed(command: Uint8Array): boolean {
  return partsOf(command).every((one) => LOAD.has(typeOfCommand(one)) && !isOfWorker(one));
}

/** The number of a command, or of the first one in a batch; undefined if it has none. */
function numberOf(command: Uint8Array): CommandHeader | undefined {
  const header = headerOf(partsOf(command)[0] ?? command);
  return header?.sequence ? header : undefined;
}

function partsOf(command: Uint8Array): readonly Uint8Array[] {
  return commandsInBatch(command) ?? [command];
}

function isOfWorker(bytes: Uint8Array): boolean {
  if (typeOfCommand(bytes) !== 'machine') return false;
  try {
    const { command } = decodeCommand(bytes);
    if (command.type !== 'machine' || command.machine !== JOBS) return false;
    return bytesToByteString(command.body.subarray(0, SYNC.length)) === SYNC;
  } catch {
    // `apply` would reject it.
    return false;
  }
}
