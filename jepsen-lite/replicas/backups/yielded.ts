/** The check `yield-saves`: a cluster that yields leaves its acknowledged writes in the storage. */
import { BackupDecoder } from '../../../src/protocol/index.ts';
import {
  decodeQueryResponse,
  encodeQuery,
  RegistryStateMachine,
} from '../../../src/registry/index.ts';
import type { SimulatedStorage } from './storage.ts';
import type { Witness } from './witness.ts';

export function checkYielded(witness: Witness, storage: SimulatedStorage): void {
  const { fleet, clusterId, key, acknowledged } = witness;
  const files = [...storage.yielded, storage.lastBackupOf(clusterId)?.bytes];
  const found = Math.max(...files.map((bytes) => (bytes ? countIn(bytes, key) : 0)));
  const text = `${key} is ${found} in the files of a cluster that has acknowledged ${acknowledged}`;
  if (found < acknowledged) fleet.violations.report('yield-saves', text);
}

function countIn(file: Uint8Array, key: string): number {
  const machine = new RegistryStateMachine({});
  const restorer = machine.restorer();
  const decoder = new BackupDecoder((chunk) => restorer.push(chunk));
  decoder.push(file);
  decoder.finish();
  restorer.finish();
  const found = decodeQueryResponse(machine.query(encodeQuery({ type: 'get', key })));
  const value = found.type === 'get' ? found.view.record?.value : undefined;
  return Number(Buffer.from(value ?? []).toString());
}
