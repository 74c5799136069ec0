/** The command line and etcd's API, beside etcd or a script. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { measured } from '../package.ts';
import { ETCD_PATHS, grpcMessage, message, putRequest } from '../peers/etcd-messages.ts';
import { calls, exactly, fill, keysUnder, sides, text, VALUE } from './feature.ts';
import type { Feature, Side } from './feature.ts';
import { holdfast, run, type Server, type Systems } from './systems.ts';

function put({ channel }: Server, key: string, value: string): Promise<unknown> {
  return channel.call(ETCD_PATHS.put, grpcMessage(putRequest(key, Buffer.from(value))));
}

/** Starts Holdfast and etcd, with the same keys under `key/`. */
async function bothWith(systems: Systems, count: number): Promise<readonly [Server, Server]> {
  const both = [await systems.server(), await systems.etcd()] as const;
  const keys = keysUnder('key', count);
  for (const server of both) await calls(count, 200, (at) => put(server, keys[at]!, VALUE));
  return both;
}

/** Stores a value of this length, and returns a side that gets it with the command line. */
async function commandGet(server: Server, length: number): Promise<Side> {
  const value = text(length);
  await put(server, 'key', value);
  const get = async (): Promise<void> =>
    assert.ok((await server.command('get', 'key')).includes(value));
  return () => calls(1, 1, get);
}

function clientScript({ address }: Server, body: string): Promise<string> {
  const script = `import { readFileSync } from 'node:fs';
    import { connect, op } from ${JSON.stringify(pathToFileURL(measured().client).href)};
    const client = await connect({ endpoints: [${JSON.stringify(address)}] });
    const { registry } = client;
    ${body}
    await client.close();`;
  return run(process.execPath, '--input-type=module', '-e', script);
}

function startNode(): Promise<number> {
  return calls(1, 1, () => run(process.execPath, '-e', '0'));
}

async function post({ address }: Server, body: string): Promise<void> {
  const response = await fetch(`http://${address}/v3/kv/put`, { method: 'POST', body });
  assert.ok(response.ok, await response.text());
}

const cliStart: Feature = {
  name: 'cli-start',
  baseline: '`node -e 0`',
  size: 1_000,
  unit: 'bytes',
  async prepare(systems, size) {
    return [await commandGet(await systems.server(), size), startNode];
  },
};

const cliGet: Feature = {
  ...cliStart,
  name: 'cli-get',
  baseline: '`etcdctl get`',
  peer: 'etcd',
  async prepare(systems, size) {
    const [ours, etcd] = await bothWith(systems, 0);
    return [await commandGet(ours, size), await commandGet(etcd, size)];
  },
};

const cliImport: Feature = {
  name: 'cli-import',
  baseline: 'a script with transactions',
  size: 2_000,
  unit: 'keys',
  async prepare(systems, size) {
    const server = await systems.server();
    const file = join(systems.newFolder(), 'keys.tsv');
    const lines = keysUnder('import', size).map((key) => `${key}\t${VALUE}\n`);
    writeFileSync(file, lines.join(''));
    await server.command('import', file);
    exactly(await server.registry.count({ prefix: 'import/' }), size);
    const body = `const text = readFileSync(${JSON.stringify(file)}, 'utf8');
      const puts = text.trimEnd().split('\\n').map((line) => op.put(...line.split('\\t')));
      while (puts.length > 0) await registry.txn().then(...puts.splice(0, 500)).commit();`;
    const ours = (): Promise<string> => server.command('import', file);
    return sides(1, 1, ours, () => clientScript(server, body));
  },
};

const cliExport: Feature = {
  name: 'cli-export',
  baseline: 'a script that prints a list',
  size: 2_000,
  unit: 'keys',
  async prepare(systems, size) {
    const server = await systems.server();
    await fill(server.registry, keysUnder('export', size));
    const body = `const lines = [];
      for await (const one of registry.records()) lines.push(one.key + ',' + one.text());
      console.log(lines.join('\\n'));`;
    const ours = async (): Promise<void> =>
      assert.ok((await server.command('export', '--format', 'csv')).length > size * VALUE.length);
    return sides(1, 1, ours, () => clientScript(server, body));
  },
};

const cliBackup: Feature = {
  name: 'cli-backup',
  baseline: '`etcdctl snapshot save`',
  size: 1_000,
  unit: 'keys',
  peer: 'etcd',
  async prepare(systems, size) {
    const [ours, etcd] = await bothWith(systems, size);
    const save = (server: Server) => (): Promise<string> =>
      server.command('snapshot', 'save', join(systems.newFolder(), 'backup'));
    return sides(1, 1, save(ours), save(etcd));
  },
};

const cliRestore: Feature = {
  ...cliBackup,
  name: 'cli-restore',
  baseline: '`etcdctl snapshot restore`',
  async prepare(systems, size) {
    const [ours, etcd] = await bothWith(systems, size);
    const newPath = (): string => join(systems.newFolder(), 'new');
    const [ourFile, etcdFile] = [newPath(), newPath()];
    await ours.command('snapshot', 'save', ourFile);
    await etcd.command('snapshot', 'save', etcdFile);
    const node = ['--id', 'a', '--peers', `a=${ours.address}`, '--store', 'file'];
    return sides(
      1,
      1,
      () => holdfast('snapshot', 'restore', ourFile, ...node, '--data', systems.newFolder()),
      () => etcd.command('snapshot', 'restore', etcdFile, '--data-dir', newPath()),
    );
  },
};

const httpPut: Feature = {
  name: 'http-put',
  baseline: "etcd's JSON, both 10 in flight",
  size: 100,
  unit: 'bytes',
  peer: 'etcd',
  async prepare(systems, size) {
    const [ours, etcd] = await bothWith(systems, 0);
    const value = btoa(text(size));
    const bodies = keysUnder('http', 200).map((key) => JSON.stringify({ key: btoa(key), value }));
    return sides(
      bodies.length,
      10,
      (at) => post(ours, bodies[at]!),
      (at) => post(etcd, bodies[at]!),
    );
  },
};

const grpcRange: Feature = {
  name: 'grpc-range',
  baseline: "etcd's gRPC",
  size: 300,
  unit: 'keys',
  peer: 'etcd',
  async prepare(systems, size) {
    const [ours, etcd] = await bothWith(systems, size);
    const request = grpcMessage(message([1, 'key/'], [2, 'key0']));
    const range = (server: Server) => async (): Promise<void> => {
      const response = await server.channel.call(ETCD_PATHS.range, request);
      assert.ok(response.length > size * VALUE.length);
    };
    return sides(10, 1, range(ours), range(etcd));
  },
};

export const SERVERS: readonly Feature[] = [
  cliStart,
  cliImport,
  cliExport,
  cliGet,
  cliBackup,
  cliRestore,
  httpPut,
  grpcRange,
];
