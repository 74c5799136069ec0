/** State machines beside the registry, what compares them, and their tests under faults. */
import * as hf from 'holdfast';
import type * as jl from 'holdfast/jepsen-lite';
import { definePlan, simulate } from 'holdfast/jepsen-lite';
import { bytes, call, is, read, signal, some } from './options.ts';

interface Ask {
  readonly price: number;
}
type AskKey = [price: number, id: string];
const lasting: hf.CommandPutOptions = { ttl: '1h', ephemeral: false };

const book = hf.defineStateMachine({
  name: 'book',
  command: hf.ofType<Ask>(),
  event: hf.ofType<string>(),
  effect: hf.ofType<number>(),
  writes: ['book/', bytes],
  needs: ({ price }) => (price < 0 ? 2 : 1),
  state: () => ({ asks: new hf.SortedMap<AskKey, Ask>() }),
  apply({ asks }, ask, { after, cancel, emit, keys }) {
    is<boolean>(cancel(after('1m', ask)));
    is<hf.Emit<string>>(emit);
    emit('event');
    emit('topic', 'event');
    is<hf.CommandKeys>(keys);
    is<Omit<hf.RegistryRecord, 'clusterTime' | 'untilClusterTime'> | undefined>(keys.get('a'));
    keys.put('book/a', 'b', lasting);
    keys.delete('book/a');
    keys.demand('lock', 1);
    asks.set([ask.price, 'id'], ask);
    is<([AskKey, hf.Immutable<Ask>] | undefined)[]>([asks.first(), asks.last()]);
    return asks.size;
  },
  query: ({ asks }, range: hf.SortedRange<AskKey>) => [...asks.range(range)].length,
});
const start: hf.KeyStart<AskKey> = [1];
const range: hf.SortedRange<AskKey> = { from: start, to: [2, 'a'], prefix: [1], reverse: true };
is<hf.SortedKey[]>([1, 'a', [1, 'a']]);

const node = await hf.Holdfast.start({
  id: 'a',
  peers: { a: '127.0.0.1:7400' },
  store: new hf.MemoryLogStore(),
  machines: { book },
  audit: 'audit.jsonl',
  etcd: true,
  http: { page: false },
  limits: { maxMachineBytes: 1, maxMachineResultBytes: 1, maxMachineTimers: 1 },
});
const local: hf.NodeMachine<Ask, number, typeof range, number, number, string> = node.machine(book);
is<hf.EffectCalls<number>>(local);
is<hf.LocalDefinition<typeof local>>(book);
const client = some<hf.HoldfastClient>();
const remote: hf.TypedMachine<Ask, number, typeof range, number, string> = client.machine(book);
is<hf.NamedMachine<typeof remote>>(book);
is<hf.QueryArguments<typeof range, hf.ReadOptions>>([range, read]);

const done: hf.Committed<number> = await remote.propose({ price: 1 }, call);
is<number[]>([done.result, done.index, done.revision, await remote.query(range, read)]);
const reading: hf.Reading<number> = await remote.read(range, read);
is<number[]>([reading.answer, reading.revision]);
const lock = await client.registry.lock('lock');
const txn = client.registry.txn().if(hf.compare.held(lock));
await txn.then(await remote.op({ price: 1 })).commit();
const watching: hf.MachineWatchOptions = { topic: 'topic', from: 1, signal };
const watch: hf.MachineWatch<string> = remote.watch(watching);
for await (const one of watch) {
  is<hf.MachineEvent<string>>(one);
  is<[string, string, number, boolean]>([one.event, one.topic, one.revision, one.last]);
}
await client.registry.dropMachine('book', call);

const raw = some<hf.RawMachine>();
const command: hf.RawMachineCommand = { body: bytes, needs: 1 };
const answers: hf.MachineAnswer[] = [await raw.propose(command), await raw.query(bytes)];
is<[Uint8Array, number]>([answers[0]!.payload, answers[0]!.revision]);
is<hf.Operation<Uint8Array>>(raw.operation(command));
is<() => unknown>(some<hf.LocalMachine>().guest);
is<[string, unknown]>([some<hf.EffectEvent>().id, some<hf.EffectEvent>().effect]);

const report = some<hf.StatusReport>();
const { name, version, newest, waitsFor, timers, effects, lacksHandler } = report.machines![0]!;
is<[string, string, ...number[]]>([name, waitsFor, version, newest, timers, effects]);
is<(boolean | undefined)[]>([lacksHandler, report.ready, report.droppedMachines?.[0]?.isNeeded]);

const verified = await client.verify({ values: true });
const machines: hf.MachineDifferences = verified.machines!;
const difference: hf.StateDifference = machines.differences[0]!;
is<[boolean, string]>([machines.hasMore, machines.note]);
is<string[]>([difference.property, difference.kind, difference.text]);
is<hf.EntryKey | undefined>(difference.key);
const group: hf.StateGroup = difference.groups[0]!;
is<[readonly string[], boolean, string | undefined]>([group.members, group.isMissing, group.value]);
const found: hf.ReplicaRecord = verified.members[0]!.differences[0]!.found!;
is<[number, Uint8Array | undefined]>([found.modRevision, found.value]);
is<hf.StateVerifyOptions>({ ...call, values: true });
is<hf.StateEntry>({ property: 'asks', key: [1, 'a'], value: 'text', isOrdered: true });
is<hf.BackupSource[]>(['file', client.backup()]);

const test: jl.ClusterTest = {
  machines: { book },
  onStart: (started) => started.id,
  async workload(one: jl.ClusterClient) {
    is<[hf.Registry, number, number, boolean]>([
      one.registry,
      one.client,
      one.random(),
      one.stopped(),
    ]);
    await one.invoke('add', {}, () => one.machine(book).propose({ price: 1 }));
    await one.pause(1);
  },
  finish: () => Promise.resolve(),
  check: () => undefined,
};
is<jl.RunsResult>(await simulate({ ...test, seeds: 1 } satisfies jl.SimulateClusterOptions));

const level: jl.IsolationLevel = 'snapshot-isolation';
const calls: jl.PlanCalls = {
  put: ({ key, value, from, to }: jl.PlanCall) => [key, value, from, to],
  txn: ({ steps }): readonly jl.PlanStep[] => steps,
};
export const plan: jl.Plan = definePlan({
  start: (one: jl.PlanNode) => [one.id, one.data, one.address, one.peerAddress, `${one.port}`],
  client: ({ port }: jl.PlanTarget): jl.PlanConnection => ({ ...calls, close: () => port }),
  model: 'transactions',
  level,
  nodes: 3,
  calls: ['cas'],
  async workload(one: jl.PlanClient) {
    await one.call('put', { key: 'a', value: one.random() });
  },
});
is<jl.CheckOptions>({ level, initial: null });
is<jl.Access>({ reads: 'a', not: 'b', writes: 'c' });
is<string>(some<jl.Contradiction>().message);
