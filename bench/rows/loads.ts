/** Families with a fixed number of calls in flight: puts, gets, mixed, transactions. */
import type { DurableStore } from '../options.ts';
import { keyAt, type Operation } from '../load/load-spec.ts';
import {
  ETCD_PATHS,
  putRequest,
  rangeRequest,
  transactionRequest,
} from '../peers/etcd-messages.ts';
import {
  contestOfLoads,
  etcd,
  inFlightPoints,
  limit,
  ours,
  VALUE_BYTES,
  type EtcdRequest,
  type LoadPoint,
} from './contestants.ts';
import { LOAD_COLUMNS, variantsOf, type Bench, type Entrant, type Family } from './family.ts';

const NODES = 3;
const FEWER_IN_FLIGHT = [1, 100, 1000];
const FIRST_KEY = keyAt(0);
/** The smallest size of a response without its value: revision, term, ids. */
const LEAST_HEADER_BYTES = 20;

function valueOf(bytes: number): Uint8Array {
  return new Uint8Array(bytes).fill(97);
}

export const ETCD_PUT: EtcdRequest = {
  paths: [ETCD_PATHS.put],
  bytes: (valueBytes) => putRequest(FIRST_KEY, valueOf(valueBytes)),
  leastReplyBytes: LEAST_HEADER_BYTES,
};
export const ETCD_GET: EtcdRequest = {
  paths: [ETCD_PATHS.range],
  bytes: () => rangeRequest(FIRST_KEY),
  leastReplyBytes: VALUE_BYTES,
};
const ETCD_LOCAL_GET: EtcdRequest = { ...ETCD_GET, bytes: () => rangeRequest(FIRST_KEY, true) };
const ETCD_TRANSACTION: EtcdRequest = {
  paths: [ETCD_PATHS.txn],
  bytes: (valueBytes) => transactionRequest([FIRST_KEY, keyAt(1), keyAt(2)], valueOf(valueBytes)),
  leastReplyBytes: VALUE_BYTES,
};
/**
 * One request that works as a put and as a get. The value field of the put is the end of the get's
 * range. It begins with the key and a zero byte, so that the range contains only the key.
 */
const ETCD_MIXED: EtcdRequest = {
  paths: [ETCD_PATHS.put, ...Array.from({ length: 9 }, () => ETCD_PATHS.range)],
  bytes: (valueBytes) => {
    const value = Buffer.alloc(valueBytes, 97);
    value.write(`${FIRST_KEY}\0`);
    return putRequest(FIRST_KEY, value);
  },
  leastReplyBytes: VALUE_BYTES / 2,
  keyStep: 0,
};

export const LIMIT_OF_STORE: Readonly<Record<DurableStore, string>> = {
  sqlite: 'limit sqlite',
  level: 'limit level blocks',
  file: 'limit file',
};

/** The bare pipelines that stores are compared with. */
export function limitsOfStores(
  bench: Bench,
  kind: 'put' | 'put-apart' = 'put',
): Entrant<LoadPoint>[] {
  return bench.options.stores.flatMap((store) =>
    limit(bench, LIMIT_OF_STORE[store], store === 'level' ? 'level-blocks' : store, kind),
  );
}

function ofStores(bench: Bench, operation: Operation): Entrant<LoadPoint>[] {
  return variantsOf(bench).map(({ name, store, build }) =>
    ours(bench, name, { store, nodes: NODES, build }, { operation }),
  );
}

export function isStore(contestant: string): contestant is DurableStore {
  return contestant in LIMIT_OF_STORE;
}

const peerOf = (contestant: string): string | undefined =>
  isStore(contestant) ? 'etcd' : undefined;
const limitOfStore = (contestant: string): string | undefined =>
  isStore(contestant) ? LIMIT_OF_STORE[contestant] : undefined;
const againstNoDisk = (contestant: string): string | undefined =>
  contestant.startsWith('limit') || contestant === 'etcd' ? undefined : 'limit no disk';
const common = { columns: LOAD_COLUMNS, headline: 'perSecond', drawn: 'load', peerOf } as const;

export const put: Family = {
  ...common,
  name: 'put',
  about: 'durable puts of 256 B, three nodes',
  limitOf: limitOfStore,
  run: (bench) =>
    contestOfLoads(bench, 'put', inFlightPoints(bench), [
      ...ofStores(bench, 'put'),
      ...etcd(bench, ETCD_PUT),
      ...limitsOfStores(bench),
      ...(bench.options.stores.includes('level')
        ? limit(bench, 'limit level records', 'level')
        : []),
      // If the file store is measured, its bare pipeline is already included.
      ...(bench.options.stores.includes('file') ? [] : limit(bench, 'limit file', 'file')),
      ...limit(bench, 'limit no disk', 'none'),
    ]),
};

/** Puts on one store alone, since the idle nodes of other stores would take processor time. */
export function putsOn(store: DurableStore): Family {
  const name = `put-${store}`;
  return {
    ...common,
    name,
    about: `durable puts of 256 B, three nodes with the store ${store}`,
    run: (bench) =>
      contestOfLoads(bench, name, inFlightPoints(bench, FEWER_IN_FLIGHT), [
        ours(bench, store, { store, nodes: NODES }, { operation: 'put' }),
        ...etcd(bench, ETCD_PUT),
      ]),
  };
}

export const apart: Family = {
  ...common,
  name: 'apart',
  about: 'durable puts of 256 B: the third node is stopped, the others have a core each',
  limitOf: limitOfStore,
  run: (bench) =>
    contestOfLoads(bench, 'apart', inFlightPoints(bench, [1]), [
      ...bench.options.stores.map((store) =>
        ours(bench, store, { store, nodes: NODES, isApart: true }, { operation: 'put' }),
      ),
      ...etcd(bench, { ...ETCD_PUT, isApart: true }),
      ...limitsOfStores(bench, 'put-apart'),
    ]),
};

export const get: Family = {
  ...common,
  name: 'get',
  about: 'linearizable gets of 256 B, three nodes',
  limitOf: againstNoDisk,
  run: (bench) =>
    contestOfLoads(bench, 'get', inFlightPoints(bench), [
      ...ofStores(bench, 'get'),
      ...etcd(bench, ETCD_GET),
      ...limit(bench, 'limit no disk', 'none', 'get'),
    ]),
};

export const weakerGets: Family = {
  ...common,
  name: 'weaker-gets',
  about: "gets under the leader's lease, and of one node alone; etcd's are serializable",
  peerOf: (contestant) => (contestant === 'local' ? 'etcd' : undefined),
  limitOf: againstNoDisk,
  run: (bench) =>
    contestOfLoads(bench, 'weaker-gets', inFlightPoints(bench), [
      ours(bench, 'lease', { store: 'sqlite', nodes: NODES }, { operation: 'lease-get' }),
      ours(bench, 'local', { store: 'sqlite', nodes: NODES }, { operation: 'local-get' }),
      ...etcd(bench, ETCD_LOCAL_GET),
      ...limit(bench, 'limit no disk', 'none', 'lone-get'),
    ]),
};

export const mixed: Family = {
  ...common,
  name: 'mixed',
  about: 'nine linearizable gets to one durable put, 256 B, three nodes',
  limitOf: againstNoDisk,
  run: (bench) =>
    contestOfLoads(bench, 'mixed', inFlightPoints(bench, FEWER_IN_FLIGHT), [
      ...ofStores(bench, 'mixed'),
      ...etcd(bench, ETCD_MIXED),
      ...limit(bench, 'limit no disk', 'none', 'get'),
    ]),
};

export const transaction: Family = {
  ...common,
  name: 'transaction',
  about: 'if a key is there, put two and read one; three nodes',
  limitOf: limitOfStore,
  run: (bench) =>
    contestOfLoads(bench, 'transaction', inFlightPoints(bench, FEWER_IN_FLIGHT), [
      ...ofStores(bench, 'transaction'),
      ...etcd(bench, ETCD_TRANSACTION),
      ...limitsOfStores(bench),
    ]),
};

export const ttls: Family = {
  ...common,
  name: 'ttls',
  about: 'increment and expire beside puts of 256 B, three nodes with the file store',
  limitOf: (contestant) => (contestant === 'put' ? undefined : 'put'),
  run: (bench) =>
    contestOfLoads(
      bench,
      'ttls',
      inFlightPoints(bench, [100]),
      (['put', 'increment', 'increment-ttl', 'expire'] as const).map((operation) =>
        ours(bench, operation, { store: 'file', nodes: NODES }, { operation }),
      ),
    ),
};

const SIZES = [16, 1024, 65_536];

export const values: Family = {
  ...common,
  name: 'values',
  about: 'durable puts of 16 B, 1 KiB and 64 KiB at 100 in flight, three nodes',
  drawn: 'size',
  limitOf: limitOfStore,
  run: (bench) => {
    const points = SIZES.map((valueBytes): LoadPoint => {
      const label = valueBytes < 1024 ? `${valueBytes} B` : `${valueBytes / 1024} KiB`;
      return { label, x: valueBytes, inFlight: 100, valueBytes };
    });
    return contestOfLoads(bench, 'values', points, [
      ...ofStores(bench, 'put'),
      ...etcd(bench, ETCD_PUT),
      ...limitsOfStores(bench),
    ]);
  },
};
