/** Replicas, clients that discover them, nodes on a thread, and restores from etcd. */
import type { Worker } from 'node:worker_threads';
import * as hf from 'holdfast';
import * as hc from 'holdfast/client';
import { is, signal, some } from './options.ts';

const discover: readonly hc.Discover[] = [
  'dns:app:7400',
  ['a:1'],
  () => ['a:1'],
  () => Promise.resolve(['a:1']),
];
const discovery: hf.DiscoveryOptions = {
  discover: discover[0]!,
  voters: 5,
  zone: 'a',
  handOver: '20s',
  restore: 'backup.hfb',
  listen: 'a:1',
};
const store = new hf.MemoryLogStore();
const log = (level: hf.LogLevel, line: string): void => void [level, line];
const served = {
  ...discovery,
  advertise: 'a:1',
  clusterName: 'a',
  store,
  settings: { stopTimeoutMs: 1 },
  limits: { maxKeyBytes: 1 },
  serviceLimits: { clientIdleMs: 1 },
  machines: {},
  tls: { ca: '', cert: '', key: '', serverName: 'app' },
  holdLevel: true,
  skipEntries: ['1-1-0'],
  audit: '-',
  log,
  logLevel: 'warn',
  signal,
  http: { page: false },
  etcd: true,
  etcdVersion: '3.5.24',
} satisfies hf.ServeThreadOptions;
const replica: hf.ReplicaOptions = { ...served, registry: { sessionTtl: '1m' } };
const thread: hf.ThreadOptions = { thread: some<Worker>(), registry: {}, log, signal };
const stop: hf.StopOptions = { handOver: 0 };

is<hf.CheckedOptions>(hf.Holdfast.check(replica));
hf.Holdfast.serveThread(served);
hf.Holdfast.serveThread({ id: 'a', listen: 'a:1', peers: { a: 'a:1' }, store });
is<hf.HoldfastNode>(await hf.Holdfast.start(thread));
const node: hf.HoldfastNode = await hf.Holdfast.start(replica);
await node.stop(stop);

const status = node.status();
is<boolean>(status.role === 'spare');
is<string | undefined>(status.blockedLoop);
is<readonly number[]>([status.state!.usedBytes, status.state!.limitBytes]);
const own: hc.ReplicaStatus = status.replica!;
is<readonly (string | undefined)[]>([own.zone, own.waitsFor, own.otherCluster]);
is<number>(own.wantedVoters);
const other: hc.ReplicaSummary = own.replicas[0]!;
is<readonly (string | undefined)[]>([other.id, other.address, other.zone]);
is<readonly hc.ReplicaRole[]>([own.role, other.role, 'spare', 'standby', 'voter']);
is<readonly hc.ReplicaState[]>([other.state, 'filling', 'leaving', 'unreachable', 'up']);

const options: hc.DiscoverOptions = { discover: 'srv:app', endpoints: ['a:1'], clusterName: 'a' };
is<hc.HoldfastClient>(await hc.connect(options));
const endpoint = (await hc.statusOf(options))[0]!;
is<string | undefined>(endpoint.loginError);
is<hc.ReplicaStatus | undefined>(endpoint.status!.replica);
is<string | undefined>(endpoint.status!.blockedLoop);
is<readonly string[] | undefined>(endpoint.status!.skippedEntries);

const passwords = { root: 'secret' };
const restored = await hf.restoreBackup({ file: 'etcd.db', store, id: 'a', peers: {}, passwords });
const imported: hf.EtcdImport = restored.etcd!;
is<readonly number[]>([restored.leases, imported.revision, imported.users]);
is<boolean>(imported.accessClosed);
is<readonly string[]>(imported.lostPasswords);
await hf.backupStore({ store, file: 'a.hfb', skipEntries: ['1-1-0'], log, logLevel: 'warn' });
