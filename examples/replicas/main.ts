/**
 * Starts N replicas of a web service, and replaces all of them while requests arrive, as an
 * orchestrator does: each successor has a new id, a new address and no data.
 *
 *     npm run example replicas -- 5
 */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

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

async function start(): Promise<void> {
  const address = await freeAddress();
  listed.add(address);
  publish();
  const env = { ...process.env, LISTEN: address, DIRECTORY: directory };
  const child = fork(new URL('service.js', import.meta.url), { env });
  const [{ port }] = (await once(child, 'message')) as [AddressInfo];
  ready.push({ child, address, url: `http://127.0.0.1:${port}` });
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

await Promise.all(Array.from({ length: count }, start));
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
  await start();
  await stopOldest();
  console.log(`replaced ${i} of ${count}: ${await roles()}`);
}
deployed.abort();
await load;
console.log(`sent ${sent} requests, and the service counted ${counted}`);
for (const { child } of ready) child.disconnect();
