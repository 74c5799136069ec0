/** What operators use: HTTP, metrics, certificates, levels, stores, earlier moments. */
import * as hf from 'holdfast';
import type * as hc from 'holdfast/client';
import { call, connectOptions, is, read, serverTls, signal, wait } from './options.ts';
import { Store } from './own-classes.ts';

export async function operates(node: hf.HoldfastNode, client: hc.HoldfastClient): Promise<void> {
  const http: hf.HttpOptions = { listen: '', tls: true };
  is<Partial<hf.StartOptions>>({ http, holdLevel: true, logLevel: 'warn' });
  const metrics: readonly hf.Metric[] = node.metrics();
  for (const { name, help, type, samples } of metrics) {
    is<[string, string, hf.MetricType]>([name, help, type]);
    for (const { value, labels, suffix } of samples satisfies readonly hf.Sample[]) {
      is<[number, hf.Labels | undefined, string | undefined]>([value, labels, suffix]);
    }
  }
  is<[string, string]>([hf.formatMetrics(metrics), hf.METRICS_CONTENT_TYPE]);
  const texts: hf.CertificateTexts = { key: '', cert: '', ca: '' };
  node.renewCertificates(texts);
  is<number | undefined>(node.certificateExpiresAt);
  await node.raiseLevel(wait);
  await client.raiseLevel(call);
  const options: hf.LeadershipOptions = { signal };
  for await (const one of node.leaderships(options)) {
    is<hf.NodeLeadership>(one);
    is<[number, AbortSignal]>([one.term, one.signal]);
  }
  is<number>(await node.saveSnapshot());
  is<string>(await hf.joinToken('b', { ...connectOptions, tls: serverTls }));
}

export async function movesStores(): Promise<void> {
  const store = new hf.FileLogStore({ path: '' } satisfies hf.FileLogStoreOptions);
  await hf.copyLogStore(new Store(), store);
  const options: hf.StoreBackupOptions = { store, file: '', force: true, clusterName: '' };
  const saved: hf.StoreBackup = await hf.backupStore(options);
  is<[string, string, string, readonly string[], number, number]>([
    saved.clusterId,
    saved.node,
    saved.address,
    saved.members,
    saved.revision,
    saved.bytes,
  ]);
}

export async function looksBack(registry: hf.Registry): Promise<void> {
  const timeline: hf.Timeline = await registry.timeline(read);
  is<[Date, number, Date]>([timeline.now, timeline.oldest.revision, timeline.newest.date]);
  is<[number, Date]>([await timeline.revisionAt(timeline.now), timeline.dateOf(1)]);
  const options: hf.ChangesOptions = { ...read, prefix: 'a', before: 1, after: 1, limit: 1 };
  const page: hf.ChangesPage = await registry.changes(options);
  is<[number, number | undefined, number]>([page.revision, page.next, page.knownAfter]);
  for (const one of page.revisions satisfies readonly hf.RevisionChanges[]) {
    is<[number, number, string, number]>([one.revision, one.clusterTime, one.node, one.omitted]);
    for (const change of one.changes satisfies readonly hf.RegistryChange[]) {
      is<[string, Uint8Array, number]>([change.key, change.keyBytes, change.token]);
      is<(string | undefined)[]>([change.map, change.table]);
      is<hf.RegistryRecord | undefined>(change.record);
    }
  }
  const [author]: readonly (hf.KnownSession | undefined)[] = await registry.authors([1], read);
  const clientInfo: hf.ClientInfo | undefined = author?.client;
  is<(string | number | undefined)[]>([author?.id, author?.label, clientInfo?.pid]);
  const sessions: hf.SessionsOptions = { ...read, revision: 1, after: 1, limit: 1 };
  is<readonly hf.SessionDetails[]>(await registry.sessions(sessions));
  const acquire: hf.AcquireOptions = { ttl: 1, wait: 1, metadata: 'm', lockDelay: 1 };
  is<hf.Lock>(await registry.acquire('a', acquire));
  const limits: hf.ClusterLimits = registry.limits;
  is<hf.RegistryLimits>(await limits.set({ maxTxnOps: 1 }, call));
  is<hf.RegistryLimits>(await limits.get(read));
}
