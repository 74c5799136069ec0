/** The registry's key calls, implemented over etcd's API. */
import type { Message } from '../../src/gateways/etcd/api/index.ts';
import type { KeyCalls, ReadKey } from '../workloads/key-calls.ts';
import type { EtcdCalls } from './calls.ts';

const EQUAL = 0;
const VALUE = 3;

export function bytesOf(text: string): Uint8Array {
  return Buffer.from(text);
}

export function etcdKeys(etcd: EtcdCalls): KeyCalls {
  return {
    get: async (name) => read((await etcd.call('Range', { key: bytesOf(name) })).kvs[0]),
    put: async (name, value) => {
      const { header } = await etcd.call('Put', { key: bytesOf(name), value: bytesOf(value) });
      return { text: () => value, modRevision: header!.revision };
    },
    delete: async (name) => {
      const request = { key: bytesOf(name), prev_kv: true };
      return read((await etcd.call('DeleteRange', request)).prev_kvs[0]);
    },
    compareAndSwap: async (name, from, to) => {
      const key = bytesOf(name);
      const { succeeded, header } = await etcd.call('Txn', {
        compare: [{ key, target: VALUE, result: EQUAL, value: bytesOf(from) }],
        success: [{ request_put: { key, value: bytesOf(to) } }],
      });
      return { swapped: succeeded, revision: header!.revision };
    },
  };
}

function read(found: Message<'KeyValue'> | undefined): ReadKey | undefined {
  if (found === undefined) return undefined;
  return { text: () => Buffer.from(found.value).toString(), modRevision: found.mod_revision };
}
