/** Services, secrets, automatic backups, recoveries, and `election.lead`. */
import * as hf from 'holdfast';
import type * as hc from 'holdfast/client';
import { is, some } from './options.ts';

class OwnStorage implements hf.BackupStorage {
  readonly address = 'own';
  async list(_signal: AbortSignal): Promise<readonly hf.StoredFile[]> {
    return [{ name: 'probe', bytes: 5 }];
  }
  async *read(_name: string, _signal: AbortSignal): AsyncIterable<Uint8Array> {
    yield some<Uint8Array>();
  }
  async write(_name: string, _chunks: AsyncIterable<Uint8Array>, _signal: AbortSignal) {}
  async create(_name: string, _bytes: Uint8Array, _signal: AbortSignal): Promise<boolean> {
    return true;
  }
  async delete(_name: string, _signal: AbortSignal): Promise<void> {}
}

const backups: hf.AutoBackupOptions = { backups: new OwnStorage(), backupInterval: '1m' };
const secret: hf.SecretOptions = { secret: ['old', 'new'], insecure: false };
is<hf.RegistryNodeOptions>({ ...some<hf.RegistryNodeOptions>(), ...backups, ...secret });
is<hc.ConnectOptions>({ endpoints: ['a:1'], secret: process.env['HOLDFAST_SECRET'] });
const options: readonly hf.ServiceOptions[] = [
  { discover: 'local', data: 'data', shutdown: { drainTimeout: '5s' }, ...backups, ...secret },
  { discover: 'dns:shop:7400', mayLoseData: true, backups: 's3://bucket' },
  { settings: { voteDelayMs: 1 }, store: some<hf.LogStore>(), voters: 3 },
  { endpoints: ['a:1'], user: 'ada', password: 'p', registry: { sessionTtl: '10s' } },
];

await using service: hf.HoldfastService = hf.Holdfast.service('shop', options[0]);
is<readonly [string, hc.Registry, hc.Jobs]>([service.name, service.registry, service.jobs]);
service.onShutdown(async () => undefined);
service.afterShutdown(() => 0);
some<hf.HoldfastNode>().afterShutdown(async () => 0);
service.renewCertificates(some<hf.CertificateTexts>());
is<readonly hf.Metric[]>(service.metrics());
is<AsyncIterable<hf.NodeLeadership>>(service.leaderships());
is<number>(await service.registry.withLock('l', async ({ token }) => token));
await service.start();
await service.stop({ handOver: 0 });
is<hc.HoldfastError | undefined>(await service.stopped);

const { phase, mode, node }: hf.ServiceStatus = service.status();
is<'idle' | 'starting' | 'running' | 'stopping' | 'stopped'>(phase);
is<'local' | 'replica' | 'client' | undefined>(mode);
is<number | undefined>(node?.fullHeap?.usedBytes);
const saved: hc.BackupStatus = node?.backups ?? some<hc.StatusReport>().backups!;
is<readonly string[]>([saved.address, saved.problem, saved.otherCluster]);
is<readonly number[]>([saved.savedAt, saved.lagMs]);
const recovery: hc.Recovery = node!.replica!.recovery!;
is<readonly number[]>([recovery.date, recovery.keptRevision, recovery.keptDate]);
is<hc.ErrorReason>('recovering');

const ofTest: hf.TestServiceOptions = { now: new Date(), machines: {}, limits: {}, registry: {} };
const tested: hf.TestService = hf.testService(ofTest);
await tested.advance('3d');
is<Date>(hf.testService(service, { patience: '1s' }).now);

const lead: hc.LeadFunction = async ({ name, token, signal, proclaim }) => {
  if (!signal.aborted) await proclaim(`${name} ${token}`);
};
const terms: hc.LeadOptions = { ttl: '5s', timeout: '1s', lockDelay: '1s', metadata: '' };
await some<hc.Election>().lead('me', lead, { ...terms, signal: some<AbortSignal>() });

const { revision, date }: hc.RevisionDate = (await service.registry.timeline()).newest;
is<readonly [number, Date]>([revision, date]);
is<hf.Finish>(async (_forMs: number) => undefined);
is<object>(some<hf.LeadingNode>().leading);
