/** Measures the processor time of three nodes with TLS under the control plane of Kubernetes. */
import { join } from 'node:path';
import { connect } from 'node:tls';
import { Guard } from '../../jepsen-lite/real/guard.ts';
import { EtcdClient } from '../../test/etcd/support/client.ts';
import type { Api } from '../../test/kubernetes/api.ts';
import { ControlPlane } from '../../test/kubernetes/control-plane.ts';
import { install, Programs } from '../../test/kubernetes/programs.ts';
import { Nodes, writeCertificate, type Store } from '../../test/kubernetes/stores.ts';
import { forEach, until } from '../../test/kubernetes/waits.ts';
import type { Figures } from '../measure/figures.ts';
import { cpuMsOfAll } from '../measure/usage.ts';
import { Etcd, type EtcdProgram } from '../peers/etcd.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';
import { measured } from '../package.ts';
import { contest, stateless, type Bench, type Family } from './family.ts';
import { etcdAsPeer } from './systems.ts';

const PODS = 2000;
const QUICK_PODS = 100;
const PODS_PER_WORKER = 100;
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
/** The apiserver serves `resourceVersion=0` from its cache, so polls cost the store nothing. */
const UNSCHEDULED = '/api/v1/pods?resourceVersion=0&fieldSelector=spec.nodeName=';
const METADATA_ONLY = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';
/** This is the apiserver's default, which the tests shorten. */
const USUAL_COMPACTION = '--etcd-compaction-interval=5m';

interface StartedStore {
  readonly store: Store;
  readonly pids: () => readonly (number | undefined)[];
  /** Stops the processes that the guard does not know. */
  readonly stop?: () => Promise<void>;
}

type StartStore = (programs: Programs) => Promise<StartedStore>;

async function startOurs(programs: Programs): Promise<StartedStore> {
  const store = await Nodes.prepare(programs, 'nodes', 3, measured().cli);
  await store.start();
  return { store, pids: () => store.cluster.ids.map((id) => store.cluster.pid(id)) };
}

/** Like Holdfast's nodes, the members require certificates from clients and from each other. */
async function startEtcd(program: EtcdProgram, { directory }: Programs): Promise<StartedStore> {
  const authority = await writeCertificate(directory, 'etcd-ca');
  await writeCertificate(directory, 'member', authority);
  const { cert, key } = await writeCertificate(directory, 'client', authority);
  const tls = Object.entries({
    'cert-file': join(directory, 'member.pem'),
    'key-file': join(directory, 'member.key'),
    'trusted-ca-file': join(directory, 'etcd-ca.pem'),
    'client-cert-auth': 'true',
  });
  const flags = Object.fromEntries([
    ...tls,
    ...tls.map(([name, value]) => [`peer-${name}`, value] as const),
  ]);
  const etcd = await Etcd.launch(program, { members: 3, scheme: 'https', flags });
  const [address = ''] = etcd.endpoints;
  const target = { host: '127.0.0.1', port: Number(address.split(':')[1]), ALPNProtocols: ['h2'] };
  const store: Store = {
    apiserverOptions: [
      `--etcd-servers=${etcd.endpoints.map((endpoint) => `https://${endpoint}`).join()}`,
      '--etcd-cafile=etcd-ca.pem',
      '--etcd-certfile=client.pem',
      '--etcd-keyfile=client.key',
    ],
    ask: (work) => {
      const client = new EtcdClient(address, () =>
        connect({ ...target, ca: authority.cert, cert, key }),
      );
      return work(client).finally(() => client.close());
    },
  };
  await until('etcd', () => store.ask((client) => client.call('Range', { key: Uint8Array.of(0) })));
  return { store, pids: () => etcd.pids, stop: () => etcd.stop() };
}

/** Registers workers, and resolves when all Pods of a new Deployment are scheduled on them. */
async function schedule(api: Api, replicas: number): Promise<void> {
  const capacity = { cpu: '64', memory: '256Gi', pods: '250' };
  const status = { capacity, conditions: [{ type: 'Ready', status: 'True' }] };
  await forEach(Math.ceil(replicas / PODS_PER_WORKER), (i) =>
    api.call('POST', '/api/v1/nodes', { metadata: { name: `worker-${i}` }, status }),
  );
  const labels = { app: 'web' };
  const containers = [{ name: 'web', image: 'images.invalid/web' }];
  const template = { metadata: { labels }, spec: { containers } };
  const spec = { replicas, selector: { matchLabels: labels }, template };
  await api.call('POST', DEPLOYMENTS, { metadata: { name: 'web' }, spec });
  await until(`${replicas} scheduled Pods`, async () => {
    const deployment = JSON.parse(
      await api.text('GET', `${DEPLOYMENTS}/web?resourceVersion=0`),
    ) as {
      readonly status: { readonly replicas?: number };
    };
    if (deployment.status.replicas !== replicas) return false;
    const unscheduled = await api.text('GET', UNSCHEDULED, undefined, METADATA_ONLY);
    return !unscheduled.includes('"uid"');
  });
}

async function measure(folder: string, start: StartStore, pods: number): Promise<Figures> {
  const directory = await makeWorkspace();
  const guard = Guard.start(directory);
  const programs = new Programs(folder, directory, guard);
  let [plane, started]: [ControlPlane?, StartedStore?] = [];
  try {
    plane = await ControlPlane.prepare(programs);
    started = await start(programs);
    const { api } = plane;
    const [before, began] = [await cpuMsOfAll(started.pids()), performance.now()];
    await plane.startApiserver(started.store, USUAL_COMPACTION);
    plane.startControllers();
    // Pods are rejected until the controller manager has created this account.
    await until('the controllers', () =>
      api.get('/api/v1/namespaces/default/serviceaccounts/default?resourceVersion=0'),
    );
    const ready = await cpuMsOfAll(started.pids());
    await schedule(api, pods);
    const after = await cpuMsOfAll(started.pids());
    const wallSeconds = (performance.now() - began) / 1000;
    const { items } = await api.get('/api/v1/pods');
    const scheduled = items.filter(({ spec }) => spec?.nodeName !== undefined).length;
    if (scheduled !== pods) throw new Error(`${scheduled} of ${pods} Pods are scheduled`);
    return {
      cpuSeconds: (after - before) / 1000,
      podsCpuSeconds: (after - ready) / 1000,
      wallSeconds,
    };
  } finally {
    await plane?.stop();
    await started?.stop?.();
    await guard.close();
    await removeWorkspace(directory);
  }
}

function run(bench: Bench): Promise<void> {
  const { etcd, options } = bench;
  const pods = options.quick ? QUICK_PODS : PODS;
  const folder = install();
  const entrants = [stateless('file', () => measure(folder, startOurs, pods))];
  if (etcd !== undefined) {
    const start: StartStore = (programs) => startEtcd(etcd, programs);
    entrants.push(stateless('etcd', () => measure(folder, start, pods)));
  }
  return contest(bench, 'kubernetes', [{ label: `${pods.toLocaleString('en')} Pods` }], entrants);
}

export const kubernetes: Family = {
  name: 'kubernetes',
  about: 'processor time of three nodes with TLS while a control plane starts and schedules Pods',
  columns: [
    { figure: 'cpuSeconds', title: 'servers s', digits: 2 },
    { figure: 'podsCpuSeconds', title: 'of it for Pods', digits: 2 },
    { figure: 'wallSeconds', title: 'wall s', digits: 1 },
  ],
  headline: 'cpuSeconds',
  peerOf: etcdAsPeer,
  run,
};
