/** Objects of several kinds, and the steps in which a control plane works with them. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { MessageCodec } from '../../src/gateways/etcd/protobuf/index.ts';
import { ApiError, type Api, type ApiObject } from './api.ts';
import type { Lab } from './lab.ts';
import { forEach, until } from './waits.ts';

export const SHOP = '/api/v1/namespaces/shop';
export const SHELVES = '/apis/example.com/v1/namespaces/shop/shelves';
export const DEPLOYMENTS = '/apis/apps/v1/namespaces/shop/deployments';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
const DEFAULT = '/api/v1/namespaces/default';
const SECRETS = 300;

const labels = { app: 'web' };
const capacity = { cpu: '64', memory: '256Gi', pods: '250' };
const container = { name: 'web', image: 'images.invalid/web' };
const schema = {
  openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
};
const named = (name: string, fields: object = {}): object => ({ metadata: { name }, ...fields });

const OBJECTS: readonly (readonly [string, object])[] = [
  ['/api/v1/namespaces', named('shop')],
  [
    '/api/v1/nodes',
    named('worker', { status: { capacity, conditions: [{ type: 'Ready', status: 'True' }] } }),
  ],
  [
    '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
    named('shelves.example.com', {
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'shelves', kind: 'Shelf' },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    }),
  ],
  [`${SHOP}/services`, named('web', { spec: { selector: labels, ports: [{ port: 80 }] } })],
  [`${SHOP}/secrets`, named('large', { data: { blob: randomBytes(1e6).toString('base64') } })],
  [
    DEPLOYMENTS,
    named('web', {
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [container] } },
      },
    }),
  ],
  [SHELVES, named('top', { apiVersion: 'example.com/v1', kind: 'Shelf', books: 1 })],
];

/** Resolves to the status of a request that fails, and to 200 otherwise. */
export function statusOf(request: Promise<unknown>): Promise<number> {
  return request.then(
    () => 200,
    (error: unknown) => (error instanceof ApiError ? error.status : 0),
  );
}

/** Creates the objects that are missing, and waits until this many Pods are scheduled. */
export async function deploy(api: Api, replicas: number): Promise<void> {
  for (const [path, object] of OBJECTS) {
    // A custom resource is served a moment after it was defined.
    await until(path, async () => {
      const created = api.call('POST', path, object);
      return (await statusOf(created)) === 409 || (await created);
    });
  }
  await api.call('PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas } });
  await until(`${replicas} scheduled Pods`, async () => {
    const { items } = await api.get(`${SHOP}/pods`);
    return items.filter(({ spec }) => spec?.nodeName !== undefined).length === replicas;
  });
}

export async function pods(lab: Lab): Promise<string> {
  await lab.running();
  const { api } = lab.plane;
  await deploy(api, 200);
  for (const name of ['kube-controller-manager', 'kube-scheduler']) {
    assert.ok((await api.get(`${LEASES}/${name}`)).spec?.holderIdentity, `${name} is elected`);
  }
  return '200 Pods are scheduled';
}

export async function lists(lab: Lab): Promise<string> {
  await lab.running();
  const { api } = lab.plane;
  // Events have no watch cache, so their pages come from the store.
  const path = `${DEFAULT}/events`;
  const add = (name: string): Promise<ApiObject> =>
    api.call('POST', path, named(name, { involvedObject: { namespace: 'default' } }));
  await forEach(10, (i) => add(`early-${i}`));
  const listed = await until('pages before a compaction', async () => {
    const first = await api.get(`${path}?limit=4`);
    const late = await add(`late-${Date.now()}`);
    const rest = await api.get(`${path}?continue=${first.metadata.continue}`);
    const names = [...first.items, ...rest.items].map(({ metadata }) => metadata.name);
    return { ...first.metadata, names, late: late.metadata.name };
  });
  assert.equal(listed.names.filter((name) => name.startsWith('early-')).length, 10);
  assert.ok(!listed.names.includes(listed.late), 'all pages show one revision');

  // The latest write is of another resource, so the cache needs a progress notice to respond.
  const cached = /^apiserver_watch_cache_consistent_read_total.*fallback="false".*success="true"/;
  const before = await api.metric(cached);
  for (let i = 0; i < 10; i++) {
    const metadata = { name: `account-${i}`, labels: { round: `${i}` } };
    await api.call('POST', `${DEFAULT}/serviceaccounts`, { metadata });
    await add(`other-${i}`);
    const { items } = await api.get(`${DEFAULT}/serviceaccounts?labelSelector=round=${i}`);
    assert.equal(items.length, 1);
  }
  const fromCache = (await api.metric(cached)) - before;
  assert.ok(fromCache > 0, 'the watch cache serves consistent lists');
  const old = `${path}?resourceVersionMatch=Exact&resourceVersion=${listed.resourceVersion}`;
  await until('a compaction', async () => (await statusOf(api.get(old))) === 410);
  return `pages show one revision, ${fromCache} lists from the cache, 410 when compacted`;
}

/** The form in which an apiserver stores a Secret. */
const stored = new MessageCodec({
  Envelope: { type: '1 Type', secret: '2 Secret' },
  Type: { apiVersion: '1 string', kind: '2 string' },
  Secret: { metadata: '1 Metadata', data: '2 Entry' },
  Metadata: { name: '1 string', namespace: '3 string', uid: '5 string' },
  Entry: { key: '1 string', value: '2 bytes' },
} as const);

/** An apiserver that starts reads all Secrets in one response. */
export async function secrets(lab: Lab): Promise<string> {
  await lab.plane.stop();
  const nodes = await lab.nodes();
  const blob = randomBytes(1e6);
  await forEach(SECRETS, (i) => {
    const name = `secret-${i}`;
    const metadata = { name, namespace: 'default', uid: name };
    const envelope = stored.encode('Envelope', {
      type: { apiVersion: 'v1', kind: 'Secret' },
      secret: { metadata, data: { key: 'blob', value: blob } },
    });
    const key = Buffer.from(`/registry/secrets/default/${name}`);
    const value = Buffer.concat([Buffer.from('k8s\0'), envelope]);
    return until(name, () => nodes.ask((client) => client.call('Put', { key, value })));
  });
  const began = performance.now();
  await lab.plane.startApiserver(nodes);
  const seconds = Math.round((performance.now() - began) / 1_000);
  const { api } = lab.plane;
  const accept = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';
  const cached = await until('the watch cache of Secrets', () =>
    api.text('GET', `${DEFAULT}/secrets?resourceVersion=0`, undefined, accept),
  );
  assert.equal((JSON.parse(cached) as ApiObject).items.length, SECRETS);
  const { data } = await api.get(`${DEFAULT}/secrets/secret-7`);
  assert.ok(data?.['blob'] === blob.toString('base64'), 'a Secret has its value');
  const bytes = await api.metric(/^apiserver_storage_size_bytes/);
  assert.ok(bytes > SECRETS * blob.length, `apiserver_storage_size_bytes is ${bytes}`);
  return `an apiserver starts on ${SECRETS} Secrets of 1 MB in ${seconds} s`;
}
