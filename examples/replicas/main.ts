/**
 * Starts N replicas of a web service, and replaces all of them while requests arrive, as an
 * orchestrator does: each successor has a new id, a new address and an empty disk.
 *
 *     npm run example replicas -- 5
 */
import { execFile, fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

interface Replica {
  readonly child: ChildProcess;
  readonly address: string;
  readonly url: string;
}

const count = Number(process.argv[2] ?? 5);
if (!Number.isInteger(count) || count < 1 || count > 20) {
  console.error('give the number of replicas, from 1 to 20');
  process.exit(2);
}

const folder = mkdtempSync(join(tmpdir(), 'holdfast-replicas-'));
process.once('exit', () => rmSync(folder, { recursive: true }));
const directory = join(folder, 'addresses');
/** Discovery lists all replicas, also those that are not ready. */
const listed = new Set<string>();
/** The load balancer knows only those that are ready. */
const ready: Replica[] = [];
let lastRequest: Promise<unknown> = Promise.resolve();

function publish(): void {
  writeFileSync(`${directory}.new`, [...listed].join('\n'));
  renameSync(`${directory}.new`, directory);
}

async function freeAddress(): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return `127.0.0.1:${port}`;
}

async function start(address: string): Promise<void> {
  listed.add(address);
  publish();
  const own = { LISTEN: address, DATA: mkdtempSync(join(folder, 'disk-')) };
  const env = { ...process.env, ...own, DIRECTORY: directory, VOTERS: count < 3 ? '1' : '3' };
  const child = fork(new URL('service.js', import.meta.url), { env });
  const [{ port }] = (await once(child, 'message')) as [AddressInfo];
  ready.push({ child, address, url: `http://127.0.0.1:${port}` });
}

/** An operator runs `holdfast init` once, at the first deploy. Later replicas join. */
async function init(addresses: readonly string[]): Promise<void> {
  const holdfast = new URL('bin/holdfast.js', import.meta.resolve('holdfast/package.json'));
  const words = [fileURLToPath(holdfast), 'init', '--discover', addresses.join()];
  await promisify(execFile)(process.execPath, words);
}

async function stopOldest(): Promise<void> {
  const { child, address } = ready.shift()!;
  await lastRequest;
  child.kill('SIGTERM');
  await once(child, 'exit');
  listed.delete(address);
  publish();
}

async function get(url: string): Promise<string> {
  const response = await fetch(url);
  if (!response.ok) throw new Error(await response.text());
  return await response.text();
}

async function roles(): Promise<string> {
  const all = await Promise.all(ready.map(({ url }) => get(`${url}/role`)));
  return all.toSorted().toReversed().join(', ');
}

const first = await Promise.all(Array.from({ length: count }, freeAddress));
await Promise.all([...first.map(start), init(first)]);
console.log(`${count} replicas are ready: ${await roles()}`);

const deployed = new AbortController();
let sent = 0;
let counted = '';
const load = (async (): Promise<void> => {
  while (!deployed.signal.aborted) {
    counted = await (lastRequest = get(ready[sent++ % ready.length]!.url));
    await sleep(20);
  }
})();

for (let i = 1; i <= count; i++) {
  await start(await freeAddress());
  await stopOldest();
  console.log(`replaced ${i} of ${count}: ${await roles()}`);
}
deployed.abort();
await load;
console.log(`sent ${sent} requests, and the service counted ${counted}`);
for (const { child } of ready) child.disconnect();
await Promise.all(ready.map(({ child }) => once(child, 'exit')));
