/** `Holdfast.service` in its three modes, its variables, and `testService`. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, Holdfast, MemoryLogStore, saveBackup, testService } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { check, deepEqual, equal, finish, ok, refused, scratch, take, until } from '../checks.mjs';
import { fragile, machines } from '../fragile.mjs';
import { withInit } from '../init.mjs';
import { SECRET } from '../secrets.mjs';

const [listen, http, elsewhere] = await claimAddresses(3);
const quiet = { shutdown: false, log: () => undefined };
const backupFile = join(scratch(), 'shop.hfb');

/** Runs a service with variables, whose names lack `HOLDFAST_` here. */
async function withVariables(variables, use) {
  for (const [name, value] of Object.entries(variables)) process.env[`HOLDFAST_${name}`] = value;
  const service = Holdfast.service('shop', quiet);
  try {
    await service.start();
    await use?.(service);
  } finally {
    await service.stop({ handOver: 0 });
    for (const name of Object.keys(variables)) delete process.env[`HOLDFAST_${name}`];
  }
}

await check('one machine: every member, and the folder in the project', async () => {
  const service = Holdfast.service('laptop', { ...quiet, machines });
  equal(Holdfast.service('laptop'), service);
  deepEqual([service.name, service.status().phase], ['laptop', 'idle']);
  const ran = new Promise((resolve) => service.jobs.queue('mails').work(resolve));
  await service.jobs.queue('mails').add('before the start');
  await service.start();
  equal(await ran, 'before the start');
  const { phase, mode, node } = service.status();
  deepEqual([phase, mode, node.role], ['running', 'local', 'leader']);
  equal((await service.machine(fragile).propose('count')).result, 1);
  ok(service.metrics().length > 0);
  ok((await take(service.leaderships(), 1))[0].term > 0);
  const record = await service.registry.withLock('l', () => service.registry.put('k', 'text'));
  equal(JSON.parse(JSON.stringify(record)).value, 'text');
  await service[Symbol.asyncDispose]();
  deepEqual([await service.stopped, service.status().phase], [undefined, 'stopped']);
  await refused('stopped', () => service.start());
  ok(existsSync('.holdfast/laptop'));
});

await check('the variables of a client', async () => {
  const place = { listen: elsewhere, clusterName: 'shop', store: new MemoryLogStore() };
  const node = await Holdfast.start({ id: 'a', ...place, secret: SECRET });
  const SECRET_FILE = join(scratch(), 'secret');
  writeFileSync(SECRET_FILE, `${SECRET}\n`);
  await withVariables({ ENDPOINTS: elsewhere, SECRET_FILE }, async (service) => {
    deepEqual([service.status().mode, service.status().node], ['client', undefined]);
    await service.registry.put('k', 'by a client');
  });
  await saveBackup(node.backup(), backupFile);
  await node.stop();
});

await check('the variables of a replica', async () => {
  const variables = {
    DISCOVER: listen,
    LISTEN: listen,
    ADVERTISE: listen,
    HTTP: `http://${http}`,
    SECRET,
    INSECURE: 'false',
    DATA: scratch(),
    BACKUPS: scratch(),
    BACKUP_INTERVAL: '1s',
    ADOPTS: '0123456789abcdef',
    RESTORE: backupFile,
    ZONE: 'west',
    VOTERS: '1',
    HAND_OVER: '0',
    MAY_LOSE_DATA: 'false',
    HOLD_LEVEL: 'true',
    LOG_LEVEL: 'error',
  };
  await withVariables(variables, async (service) => {
    const { mode, node } = service.status();
    deepEqual([mode, node.replica.zone, node.replica.wantedVoters], ['replica', 'west', 1]);
    const client = await connect({ endpoints: [listen], clusterName: 'shop', secret: SECRET });
    equal((await client.registry.get('k')).text(), 'by a client');
    await client.close();
    await until('readiness', async () => (await fetch(`http://${http}/readyz`)).ok);
    await until('a backup', () => readdirSync(variables.BACKUPS).some((n) => n.endsWith('.gz')));
    ok(readdirSync(variables.DATA).length > 0);
  });
});

await check('a replica in memory', async () => {
  const options = { discover: [listen], listen, voters: 1, mayLoseData: true };
  const service = Holdfast.service('cache', { ...quiet, ...options });
  await withInit(service.start(), listen, '--cluster=cache');
  equal(service.status().node.store, 'memory');
  equal(await service.registry.increment('starts'), 1);
  await service.stop({ handOver: 0 });
});

await check('HOLDFAST_STORE moves the data', async () => {
  const local = { DISCOVER: 'local', DATA: scratch() };
  for (const [moves, STORE] of ['sqlite', 'file'].entries()) {
    await withVariables({ ...local, STORE }, async (service) => {
      equal(service.status().node.store, STORE);
      equal(await service.registry.increment('starts'), moves + 1);
    });
  }
});

await check('a logger as `log`, and the error in `retryDelay`', async () => {
  const lines = [];
  const child = (fields) => {
    const write = (line) => lines.push({ ...fields, line });
    return { debug: write, info: write, warn: write, error: write, child };
  };
  const service = Holdfast.service('logged', { ...quiet, log: child({}) });
  const failure = new Error('no address');
  const errors = [];
  const retryDelay = (_attempt, error) => errors.push(error);
  service.jobs.queue('mails').work(() => Promise.reject(failure), { attempts: 2, retryDelay });
  await service.start();
  await service.jobs.queue('mails').add('ada');
  await until('the warning', () => lines.some(({ queue }) => queue === 'mails'));
  equal(await until('the retry', () => errors[0]), failure);
  await service.stop();
});

await check('variables that keep a service from starting', async () => {
  await refused('invalid-argument', () => withVariables({ SECRET }));
  await refused('invalid-argument', () => withVariables({ DISCOVER: listen }));
  const removed = { DISCOVER: 'local', DATA: scratch(), CREATE: 'false' };
  await refused('invalid-argument', () => withVariables(removed));
});

await check('testService of a program, and its reset', async () => {
  const own = Holdfast.service('tested');
  let runs = 0;
  own.jobs.cron('report', { cron: '0 2 * * *', timeZone: 'UTC' }, () => runs++);
  const service = testService(own, { now: new Date('2030-01-01T00:00Z'), patience: '1s' });
  await service.registry.put('k', 'v');
  await service.advance('3d');
  deepEqual([runs, service.now], [3, new Date('2030-01-04T00:00Z')]);
  equal(await testService(own).registry.get('k'), undefined);
});

await check('a new testService, and election.lead', async () => {
  const service = testService({ machines, limits: { maxKeyBytes: 2048 }, log: quiet.log });
  const election = service.registry.election('primary');
  const stop = new AbortController();
  let leader;
  const work = async ({ proclaim }) => {
    await proclaim('second');
    leader = await election.leader();
    stop.abort();
  };
  await election.lead('first', work, { ttl: '10s', signal: stop.signal });
  equal(Buffer.from(leader.value).toString(), 'second');
  equal(await election.leader(), undefined);
});

await check('`onError` of election.lead', async () => {
  const election = testService().registry.election('primary');
  const failure = new Error('no database');
  const stop = new AbortController();
  const options = { signal: stop.signal, onError: (error) => stop.abort(error) };
  await election.lead('first', () => Promise.reject(failure), options);
  equal(stop.signal.reason, failure);
});

finish();
