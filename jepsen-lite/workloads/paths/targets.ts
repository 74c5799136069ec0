/** The writes of the workloads `write-paths` and `machine-paths`, and reads of their effects. */
import { op, type Jobs, type WriteOptions } from '../../../src/client/index.ts';
import type { RegistryClient } from '../../../src/client/registry-client.ts';
import { defineStateMachine, StateMap } from '../../../src/machine/index.ts';
import type { Machines } from '../../../src/server/lifecycle/machine-options.ts';
import type { WriteCall } from '../../checkers/write-paths.ts';
import type { ProgramContext } from '../holds/programs.ts';
import { recordsOf } from '../listing.ts';

const PREFIX = 'paths/';
const QUEUE = 'paths';
const MAX_JOBS = 100_000;

/** The clients with which a write can be made. */
interface Clients {
  readonly registry: RegistryClient;
  readonly jobs: Jobs;
  readonly context: ProgramContext;
}

export interface Write {
  readonly call: WriteCall;
  /** Whether the call has the option `session`. */
  readonly takesSession: boolean;
  readonly needsNewestLevel: boolean;
  send(clients: Clients, element: string, options: WriteOptions): Promise<unknown>;
}

/** Writes that are not idempotent, and a read that shows how often each has taken effect. */
export interface Target {
  readonly writes: readonly Write[];
  /** Returns each element once for each time that its write has taken effect. */
  read(context: ProgramContext): Promise<readonly string[]>;
}

const repeated = (element: string, times: number): string[] => Array(times).fill(element);
const IN_SESSION = { takesSession: true, needsNewestLevel: false };
const NEWEST = { takesSession: false, needsNewestLevel: true };

/** Each element has its own key, whose version counts its writes, or its own job. */
export const registryTarget: Target = {
  writes: [
    {
      call: 'put',
      ...IN_SESSION,
      send: ({ registry }, element, options) => registry.put(PREFIX + element, '', options),
    },
    {
      call: 'increment',
      ...IN_SESSION,
      send: ({ registry }, element, options) => registry.increment(PREFIX + element, 1, options),
    },
    {
      call: 'txn',
      ...IN_SESSION,
      send: ({ registry }, element, options) =>
        registry
          .txn()
          .then(op.put(PREFIX + element, ''))
          .commit(options),
    },
    { call: 'job', ...NEWEST, send: ({ jobs }, element) => jobs.queue(QUEUE).add(element) },
    {
      call: 'etcd',
      ...NEWEST,
      send: ({ context }, element) =>
        context.etcd!.call('Put', { key: Buffer.from(PREFIX + element) }),
    },
  ],
  async read({ registry, programs }) {
    const { records } = await recordsOf(registry, PREFIX);
    const jobs = programs.hasNewestLevel()
      ? await (registry as RegistryClient).jobs.list({ queue: QUEUE, limit: MAX_JOBS })
      : [];
    return [
      ...records.flatMap(({ key, version }) => repeated(key.slice(PREFIX.length), version)),
      ...jobs.map(({ data }) => data as string),
    ];
  },
};

const paths = defineStateMachine({
  name: 'paths',
  state: () => ({ counts: new StateMap<string, number>() }),
  apply({ counts }, element: string) {
    counts.set(element, (counts.get(element) ?? 0) + 1);
  },
  query: ({ counts }, _all: null) => [...counts].flatMap(([one, times]) => repeated(one, times)),
});

export const PATH_MACHINES: Machines = { paths };

export const machineTarget: Target = {
  writes: [
    {
      call: 'machine',
      ...IN_SESSION,
      send: ({ registry }, element, options) => registry.machine(paths).propose(element, options),
    },
  ],
  read: (context) => context.machine(paths).query(null),
};
