/** Real replicas after a lost majority, and in deploys that cannot succeed. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { vacantAfterMs } from '../../src/embed/replica/vacancy.ts';
import { FileLogStore, saveBackup, type HoldfastNode } from '../../src/index.ts';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { Service } from './support/replicas.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string) => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const directory = mkdtempSync(join(tmpdir(), 'holdfast-'));
after(() => rmSync(directory, { recursive: true }));

const own = (i: number) => ({ store: new FileLogStore({ path: join(directory, `${i}`) }) });
const at = (host: string, address: string) => ({ listen: { host, port: 1 }, address });

const logged = ({ log }: Service, pattern: RegExp) =>
  until(String(pattern), () => log.some((line) => pattern.test(line)));

/** Ends the replicas without a hand-over, and starts empty ones at their addresses. */
async function crash(service: Service, nodes: readonly HoldfastNode[]): Promise<HoldfastNode[]> {
  await service.stop(nodes, { handOver: 0 });
  return await service.startMany(nodes.length, (i) => ({ listen: nodes[i]!.address }));
}

void describe('mishaps', { concurrency: true }, () => {
  test('[REPLICA-123] the survivor of three recovers, with data and higher tokens', async () => {
    await using service = new Service();
    const nodes = await service.startMany(3);
    const survivor = service.leader!;
    await survivor.registry.put('kept', 'yes');
    const { token } = await survivor.registry.lock('l');
    const lost = nodes.filter((node) => node !== survivor);
    for (const { registry } of [survivor, ...(await crash(service, lost))]) {
      assert.equal((await registry.get('kept', { timeout: '20s' }))?.text(), 'yes');
    }
    assert.ok((await survivor.registry.lock('other')).token > token + 1_000_000);
    await logged(service, /^warn a majority of the voters is gone/);
  });

  test('[REPLICA-123] a spare that survives alone begins with the file of `restore`', async () => {
    const restore = join(directory, 'backup');
    await using original = new Service();
    const first = await original.start();
    await first.registry.put('kept', 'yes');
    await saveBackup(first.backup(), restore);
    await using service = new Service({ voters: 1, restore });
    const nodes = await service.startMany(3);
    await until('a spare', () => service.withRole('spare').length === 1);
    const [spare] = service.withRole('spare');
    await crash(
      service,
      nodes.filter((node) => node !== spare),
    );
    assert.equal((await spare!.registry.get('kept', { timeout: '20s' }))?.text(), 'yes');
    await spare!.jobs.queue('mail').add('first');
    await logged(service, /^warn a majority of the voters is gone/);
  });

  test('[REPLICA-122] [REPLICA-126] a voter on disk stops at once, and is missed', async () => {
    await using service = new Service({ handOver: '10m' });
    const nodes = await service.startMany(3, own);
    const stops = service.leader!;
    const [stays, dies] = nodes.filter((node) => node !== stops);
    await service.stop([stops]);
    assert.ok(stays!.status().membership!.voters.some((id) => id === stops.id));
    await service.stop([dies!], { handOver: 0 });
    await logged(service, RegExp(`^warn calls have failed .*${dies!.id} at .*holdfast recover`));
    await service.start({ ...own(nodes.indexOf(stops)), listen: stops.address });
    await stays!.registry.put('k', 'v', { timeout: '20s' });
  });
});

void describe('deploys that cannot succeed', { concurrency: true }, () => {
  test('[REPLICA-126] on one machine, a replica with a new name warns of the old one', async () => {
    const [first, next] = await freePorts(2);
    await using service = new Service({ discover: `local:${first}-${next}` });
    await service.start({ listen: `127.0.0.1:${first}` });
    assert.ok(!service.log.some((line) => /another clusterName/.test(line)));
    await service.start({ listen: `127.0.0.1:${next}`, clusterName: 'renamed' });
    await logged(service, RegExp(`^warn the replica at \\S+:${first} has another clusterName`));
  });

  const tls = { ca: pem('ca'), cert: pem('a'), key: pem('a') };
  const changes = [
    ['changes the name', {}, { clusterName: 'shop' }, /cannot change clusterName: roll it back/],
    ['turns TLS on', {}, { tls }, /turns TLS on or off.*roll it back.*`restore`/],
    ['turns TLS off', { tls }, {}, /turns TLS on or off.*roll it back.*`restore`/],
  ] as const;
  for (const [name, before, next, advice] of changes) {
    test(`[REPLICA-126] a deploy that ${name} is told the way through`, async () => {
      await using service = new Service();
      await service.start(before);
      service.start(next).catch(() => undefined);
      await logged(service, advice);
    });
  }
});

test('[REPLICA-125] closed ports prove nothing to a replica that hides on loopback', () => {
  assert.equal(vacantAfterMs('memory', at('127.0.1.1', 'web-1:1')), undefined);
  assert.equal(vacantAfterMs('memory', at('127.0.0.1', 'localhost:1')), 10_000);
  assert.ok(vacantAfterMs('file', at('0.0.0.0', '10.0.0.1:1'))! > 60_000);
});
