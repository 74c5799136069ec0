/** The option `shutdown`, as far as the manual describes it, and replicas on `local:` ports. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { check, deepEqual, equal, finish, ok, until } from '../checks.mjs';
import { withInit } from '../init.mjs';

const SERVICE = fileURLToPath(new URL('service.mjs', import.meta.url));

const [listen, first, , last] = await claimAddresses(4);
const portOf = (address) => address.split(':')[1];

async function start(options) {
  const child = spawn(process.execPath, [SERVICE, JSON.stringify(options)]);
  let printed = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (printed += data));
  const closed = once(child, 'close');
  const has = (line) => printed.split('\n').includes(line);
  await until('the service', () => has('ready') || child.exitCode !== null);
  ok(has('ready'), printed);
  /** Resolves to the exit code, or to the signal that has killed the process. */
  const end = async (signal) => {
    child.kill(signal);
    const [code, killedBy] = await closed;
    return code ?? killedBy;
  };
  return { has, end };
}

const alone = (options) => start({ id: 'a', listen, ...options });

async function fixedPeers() {
  await check('the drains and a running job end first, and the exit code is 0', async () => {
    const service = await alone({ shutdown: true, drain: 'writes' });
    const client = await connect({ endpoints: [listen] });
    await client.jobs.queue('slow').add(null);
    await client.close();
    await until('the job', () => service.has('working'));
    equal(await service.end('SIGTERM'), 0);
    deepEqual(['drained', 'closed', 'worked'].map(service.has), [true, true, true]);
    ok(service.has('cleaned up'));
  });
  await check('other signals, a drain that is cut off, and process.exitCode', async () => {
    const shutdown = { signals: ['SIGHUP'], drainTimeout: '100ms' };
    const service = await alone({ shutdown, drain: 'hangs', exitCode: 7 });
    deepEqual([await service.end('SIGHUP'), service.has('draining')], [7, true]);
  });
  await check('a drain that throws gives the exit code 1', async () => {
    equal(await (await alone({ shutdown: {}, drain: 'throws' })).end('SIGINT'), 1);
  });
  await check('a second signal ends the process at once', async () => {
    const service = await alone({ shutdown: { drainTimeout: '1m' }, drain: 'hangs' });
    void service.end('SIGINT');
    await until('the drain', () => service.has('draining'));
    await sleep(500);
    equal(await service.end('SIGINT'), 130);
  });
  await check('without the option, signals are left alone', async () => {
    equal(await (await alone({})).end('SIGTERM'), 'SIGTERM');
  });
}

async function handOver() {
  const discover = `local:${portOf(first)}-${portOf(last)}`;
  const options = { voters: 1, shutdown: true, drain: 'writes' };
  const old = await withInit(start({ ...options, discover }), discover);
  const client = await connect({ discover, requestTimeout: '30s' });
  await client.registry.put('kept', 'yes');
  const next = await start({ ...options, discover, handOver: '1s' });
  equal(await old.end('SIGTERM'), 0);
  for (const key of ['kept', 'drained']) equal((await client.registry.get(key)).text(), 'yes');
  await client.close();
  equal(await next.end('SIGINT'), 0);
}

await Promise.all([fixedPeers(), check('a replica hands its data to its successor', handOver)]);
finish();
