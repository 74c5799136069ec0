/** Real replicas after a lost majority, and in deploys that cannot succeed. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { openOperatorLink } from '../../src/embed/backends/replica/operator-link.ts';
import { FileLogStore, saveBackup, type HoldfastNode } from '../../src/index.ts';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { Service } from './support/replicas.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string) => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const directory = mkdtempSync(join(tmpdir(), 'holdfast-'));
after(() => rmSync(directory, { recursive: true }));

const own = (i: number) => ({ store: new FileLogStore({ path: join(directory, `${i}`) }) });

const logged = ({ log }: Service, pattern: RegExp) =>
  until(String(pattern), () => log.some((line) => pattern.test(line)));

/**
 * Ends all but the survivor without a hand-over, and starts empty replicas at their addresses. Runs
 * `holdfast recover` once the log advises it.
 */
async function crashAndRecover(service: Service, survivor: HoldfastNode): Promise<HoldfastNode[]> {
  const { clusterId } = survivor.status();
  const lost = [...service.running].filter((node) => node !== survivor);
  await service.stop(lost, { handOver: 0 });
  const starting = service.startMany(lost.length, (i) => ({ listen: lost[i]!.address }));
  await logged(service, /^warn this replica waits: no leader .*`holdfast recover --endpoints /);
  assert.deepEqual([service.running.size, survivor.status().clusterId], [1, clusterId]);
  const link = openOperatorLink('holdfast', undefined);
  await link.ask(survivor.address, clusterId).finally(() => link[Symbol.dispose]());
  return await starting;
}

void describe('mishaps', { concurrency: true }, () => {
  test('[DURABLE-3] the survivor of three waits for `recover`, and keeps its data', async () => {
    await using service = new Service();
    await service.startMany(3);
    const survivor = service.leader!;
    await survivor.registry.put('kept', 'yes');
    const { token } = await survivor.registry.lock('l');
    for (const { registry } of [survivor, ...(await crashAndRecover(service, survivor))]) {
      assert.equal((await registry.get('kept', { timeout: '20s' }))?.text(), 'yes');
    }
    assert.ok((await survivor.registry.lock('other')).token > token + 1_000_000);
    await logged(service, /^warn an operator has run `holdfast recover/);
  });

  test('[REPLICA-78] a recovered spare begins with the file of `restore`', async () => {
    const restore = join(directory, 'backup');
    await using original = new Service({ voters: 1 });
    const first = await original.start();
    await first.registry.put('kept', 'yes');
    await saveBackup(first.backup(), restore);
    await using service = new Service({ voters: 1, restore });
    await service.startMany(3);
    await until('a spare', () => service.withRole('spare').length === 1);
    const [spare] = service.withRole('spare');
    await crashAndRecover(service, spare!);
    assert.equal((await spare!.registry.get('kept', { timeout: '20s' }))?.text(), 'yes');
    await spare!.jobs.queue('mail').add('first');
    await logged(service, /^warn an operator has run `holdfast recover/);
  });

  test('[REPLICA-122] [REPLICA-126] a voter on disk stops at once, and is missed', async () => {
    await using service = new Service({ handOver: '10m' });
    const nodes = await service.startMany(3, own);
    const stops = service.leader!;
    const [stays, dies] = nodes.filter((node) => node !== stops);
    await service.stop([stops]);
    assert.ok(stays!.status().membership!.voters.some((id) => id === stops.id));
    await service.stop([dies!], { handOver: 0 });
    await logged(service, RegExp(`^warn this replica waits: .*${dies!.id} at .*holdfast recover`));
    await service.start({ ...own(nodes.indexOf(stops)), listen: stops.address });
    await stays!.registry.put('k', 'v', { timeout: '20s' });
  });
});

void describe('deploys that cannot succeed', { concurrency: true }, () => {
  test('[DURABLE-2] on one machine, a replica with a new name does not begin empty', async () => {
    const [first, next] = await freePorts(2);
    await using service = new Service({ discover: `local:${first}-${next}` });
    await service.start({ listen: `127.0.0.1:${first}` });
    service.start({ listen: `127.0.0.1:${next}`, clusterName: 'renamed' }).catch(() => undefined);
    await logged(service, /^warn this replica waits: .*--cluster renamed`/);
    assert.equal(service.running.size, 1);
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
