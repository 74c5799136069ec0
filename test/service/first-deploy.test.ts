/** `holdfast init`, and the settings that fail a replica's start, with real processes. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, symlinkSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import { describe } from 'node:test';
import { runInit } from '../support/init.ts';
import { freeAddresses } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { prints, Project, until, type Child } from './one-machine/project.ts';

const test = testInThirds();
const HOLDFAST = resolve('bin/holdfast.js');
const SECRET = 'a secret of the tests with 32 characters or more';
/** Its argument has options in JSON. */
const PROGRAM = `import { Holdfast } from '${import.meta.resolve('holdfast')}';
  const node = Holdfast.service('shop', JSON.parse(process.argv[2] ?? '{}'));
  await node.start();
  console.log('count', await node.registry.increment('starts', 1, { timeout: '1m' }));`;
const ADVICE = /this replica waits: no cluster was found.*? run `(holdfast init [^`]*)`/;
const ALONE = { HOLDFAST_VOTERS: '1' };

class Shop extends Project {
  constructor() {
    super(SECRET);
    this.write('main.mjs', PROGRAM);
  }

  replica(listed: readonly string[], at = 0, variables: NodeJS.ProcessEnv = {}): Child {
    const place = { HOLDFAST_DISCOVER: listed.join(), HOLDFAST_LISTEN: listed[at] };
    return this.start(['main.mjs'], { ...place, HOLDFAST_DATA: `data-${at}`, ...variables });
  }

  holdfast(line: string, variables: NodeJS.ProcessEnv = {}): Child {
    return this.start([HOLDFAST, ...line.split(' ')], { HOLDFAST_DATA: undefined, ...variables });
  }

  /** Runs a line in a shell that has the command `holdfast`. */
  type(line: string): Child {
    const folder = join(this.path, 'bin');
    mkdirSync(folder);
    symlinkSync(HOLDFAST, join(folder, 'holdfast'));
    const PATH = [folder, dirname(process.execPath), process.env['PATH']].join(':');
    return this.spawn(['sh', '-c', line], { PATH, HOLDFAST_DISCOVER: undefined });
  }
}

async function ends(child: Child, code: number, output: RegExp): Promise<string> {
  assert.equal(await child.ended, code, child.output);
  assert.match(child.output, output);
  return child.output;
}

const gone = (place: string, remedy: string) =>
  RegExp(`${place} no longer exists: .*${remedy}.*Remove it`);

const adviceOf = (replica: Child) =>
  until(
    () => `the advice in: ${replica.output}`,
    () => ADVICE.exec(replica.output)?.[1],
  );

async function beginsOnce(): Promise<void> {
  await using shop = new Shop();
  const listed = await freeAddresses(3);
  const replicas = listed.map((_, at) => shop.replica(listed, at));
  const [command] = await Promise.all(replicas.map(adviceOf));
  assert.equal(command, `holdfast init --discover ${listed.join()} --cluster shop`);
  for (const { output } of replicas) assert.doesNotMatch(output, /^count/m);

  // On a busy machine, the command says what it waits for.
  const result = /^(waiting: .*\n)*\S+ leads the new cluster \S+\n$/;
  const printed = await ends(shop.type(command), 0, result);
  const clusterId = printed.trim().split(' ').at(-1)!;
  for (const replica of replicas) await prints(replica, /^count [123]$/m);
  for (const { output } of replicas) assert.equal(output.match(/ run `holdfast init/g)?.length, 1);

  const variables = { HOLDFAST_DISCOVER: listed.join(), HOLDFAST_CLUSTER: 'shop' };
  const again = await ends(shop.holdfast('init', variables), 1, /already.*Nothing was changed/);
  assert.ok(again.includes(clusterId), again);
  await ends(shop.holdfast('get starts', variables), 0, /^3$/m);
}

async function sparesALostMajority(): Promise<void> {
  await using shop = new Shop();
  const listed = await freeAddresses(3);
  const replicas = listed.map((_, at) => shop.replica(listed, at));
  await runInit({ discover: listed, cluster: 'shop', secret: SECRET });
  for (const replica of replicas) await prints(replica, /^count/m);
  for (const replica of replicas.slice(1)) replica.kill('SIGKILL');
  await Promise.all(replicas.slice(1).map(({ ended }) => ended));
  const empty = shop.replica(listed, 1, { HOLDFAST_DATA: 'empty' });
  await ends(shop.holdfast(`init --discover ${listed.join()} --cluster shop`), 1, /already/);
  await prints(empty, /this replica waits: .*`holdfast recover --discover \S+ --cluster shop`/);
  assert.doesNotMatch(empty.output, /holdfast init|^count/m);
}

async function needsEveryResponse(): Promise<void> {
  await using shop = new Shop();
  const [own = '', closed] = await freeAddresses(2);
  const server = createServer((socket) => socket.unref().on('error', () => undefined)).unref();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const silent = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const replica = shop.replica([own], 0, ALONE);
  await adviceOf(replica);
  const doubt = RegExp(`a cluster may exist at ${silent} .*Nothing was changed`);
  await ends(shop.holdfast(`init --discover ${own},${silent} --cluster shop`), 1, doubt);
  server.close();
  assert.doesNotMatch(replica.output, /^count/m);

  const init = shop.holdfast(`init --discover ${own},${closed} --cluster shop -w json`);
  const result = JSON.parse(await ends(init, 0, /^\{/));
  assert.deepEqual(Object.keys(result), ['clusterId', 'leader']);
  await prints(replica, /^count 1$/m);
}

async function sparesARenamedService(): Promise<void> {
  await using shop = new Shop();
  const listed = await freeAddresses(2);
  shop.write('renamed.mjs', PROGRAM.replace('shop', 'store'));
  const place = { HOLDFAST_DISCOVER: listed[1], HOLDFAST_LISTEN: listed[1], HOLDFAST_DATA: 'new' };
  await Promise.all([shop.replica([listed[0]!]), shop.start(['renamed.mjs'], place)].map(adviceOf));
  const doubt = RegExp(`a cluster may exist at ${listed[0]} .*Nothing was changed`);
  await ends(shop.holdfast(`init --discover ${listed.join()} --cluster store`), 1, doubt);
}

async function needsAReplica(): Promise<void> {
  await using shop = new Shop();
  const [own = '', closed] = await freeAddresses(2);
  const replica = shop.replica([own], 0, ALONE);
  await adviceOf(replica);
  const nobody = /no replica of '\w+' responds: .*Start the replicas.*Nothing was changed/;
  const otherSecret = { HOLDFAST_SECRET: `another ${SECRET}` };
  await Promise.all([
    ends(shop.holdfast(`init --discover ${closed} --cluster shop`), 1, nobody),
    ends(shop.holdfast(`init --discover ${own} --cluster other`), 1, nobody),
    ends(shop.holdfast(`init --discover ${own} --cluster shop`, otherSecret), 1, nobody),
  ]);
  assert.doesNotMatch(replica.output, /^count/m);
}

// The cases mostly wait.
describe('holdfast init', { concurrency: 3 }, () => {
  test('[DURABLE-2] a listed replica with another name stops it', sparesARenamedService);
  test('[DURABLE-2] [DURABLE-6] the command in the log begins a cluster, once', beginsOnce);
  test('[DURABLE-2] [DURABLE-6] it begins no cluster beside a survivor', sparesALostMajority);
  test('[DURABLE-2] a silent address stops it, and a closed port does not', needsEveryResponse);
  test('[DURABLE-2] it fails where no replica of this name and secret runs', needsAReplica);
});

describe('the settings of a replica', { concurrency: 2 }, () => {
  test('[DURABLE-1] a service needs a disk, unless it may lose its data', async () => {
    await using shop = new Shop();
    const listed = await freeAddresses(1);
    const diskless = { ...ALONE, HOLDFAST_DATA: undefined };
    const remedy = /needs a disk: set HOLDFAST_DATA.*HOLDFAST_MAY_LOSE_DATA=true/;
    for (const HOLDFAST_MAY_LOSE_DATA of [undefined, 'false'])
      await ends(shop.replica(listed, 0, { ...diskless, HOLDFAST_MAY_LOSE_DATA }), 1, remedy);
    for (const memory of [{ HOLDFAST_MAY_LOSE_DATA: 'true' }, { HOLDFAST_STORE: 'memory' }]) {
      const replica = shop.replica(listed, 0, { ...diskless, ...memory });
      await runInit({ discover: listed, cluster: 'shop', secret: SECRET });
      await prints(replica, /^count 1$/m);
      replica.kill('SIGKILL');
      await replica.ended;
    }
  });

  test('[DURABLE-1] serve needs a disk, unless it may lose its data', async () => {
    await using shop = new Shop();
    const [address = ''] = await freeAddresses(1);
    const serve = `serve --discover ${address} --voters 1`;
    await ends(shop.holdfast(serve), 2, /--data is needed.*give --may-lose-data/);
    const replica = shop.holdfast(`${serve} --may-lose-data`);
    await runInit({ discover: address, secret: SECRET });
    await prints(replica, / serves \S+ from memory/);
  });

  for (const [flag, option, variable, remedy] of [
    ['create', 'create', 'HOLDFAST_CREATE', 'holdfast init'],
    ['ephemeral', 'ephemeral', 'HOLDFAST_EPHEMERAL', 'holdfast recover'],
    ['manual-recovery', 'manualRecovery', 'HOLDFAST_MANUAL_RECOVERY', 'holdfast recover'],
  ] as const) {
    test(`[DURABLE-7] ${option} fails the start, and says what to do`, async () => {
      await using shop = new Shop();
      const listed = await freeAddresses(1);
      await ends(shop.replica(listed, 0, { [variable]: 'true' }), 1, gone(variable, remedy));
      const machine = { HOLDFAST_DISCOVER: 'local', [variable]: 'false' };
      await ends(shop.start(['main.mjs'], machine), 1, gone(variable, remedy));
      await ends(
        shop.start(['main.mjs', `{"${option}":true}`]),
        1,
        gone(`option ${option}`, remedy),
      );

      const serve = `serve --discover ${listed.join()} --data data`;
      shop.write('node.yaml', `${flag}: true\n`);
      await ends(shop.holdfast(serve, { [variable]: 'true' }), 2, gone(variable, remedy));
      await ends(shop.holdfast(`${serve} --${flag}`), 2, gone(`--${flag}`, remedy));
      await ends(
        shop.holdfast(`${serve} --config node.yaml`),
        2,
        gone(`node.yaml.*${flag}`, remedy),
      );
    });
  }

  test('[DURABLE-7] ?expect= fails the start, and says what to do', async () => {
    await using shop = new Shop();
    const [address = ''] = await freeAddresses(1);
    const port = address.split(':')[1];
    const HOLDFAST_DISCOVER = `local:${port}-${port}?expect=1`;
    const error = gone('\\?expect=', 'holdfast init');
    await ends(shop.replica([address], 0, { HOLDFAST_DISCOVER }), 1, error);
    await ends(shop.holdfast(`serve --discover ${HOLDFAST_DISCOVER} --data data`), 2, error);
  });
});
