/** The calls on single keys that both the registry and clients of etcd have. */
import type { RegistryRecord } from '../../src/client/index.ts';

export type Consistency = 'linearizable' | 'lease';

/** The fields of a record that workloads read. */
export type ReadKey = Pick<RegistryRecord, 'text' | 'modRevision'>;

export interface KeyCalls {
  get(key: string, options: { readonly consistency: Consistency }): Promise<ReadKey | undefined>;
  put(key: string, value: string): Promise<ReadKey>;
  delete(key: string): Promise<ReadKey | undefined>;
  compareAndSwap(
    key: string,
    from: string,
    to: string,
  ): Promise<{ readonly swapped: boolean; readonly revision: number }>;
}
