/** A start that lacks its data is rejected, changes nothing, and has them after its remedy. */
import assert from 'node:assert/strict';
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  truncateSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { describe } from 'node:test';
import { FileLogStore, restoreBackup } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { prints, Project, type Child } from './one-machine/project.ts';

const test = testInThirds();
const SECRET = 'a secret of the tests with 32 characters or more';
const IMPORTS = `import { FileLogStore, Holdfast } from '${import.meta.resolve('holdfast')}';
  import { SqliteLogStore } from '${import.meta.resolve('holdfast/adapters/sqlite')}';`;
const COUNT = `console.log('count', String(await node.registry.increment('orders')));
  if (process.env.STAY) setInterval(() => undefined, 1000);
  else await node.stop();`;

class Shop extends Project {
  readonly data = join(this.path, 'data');
  readonly backups = join(this.path, 'backups');
  readonly live = { NODE_ENV: 'production', HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: this.data };

  /** @param opening the code that defines and starts `node` */
  run(variables: NodeJS.ProcessEnv = {}, opening = service()): Child {
    const args = ['--input-type=module', '-e', `${IMPORTS}\n${opening}\n${COUNT}`];
    return this.start(args, { ...this.live, ...variables });
  }

  async counts(count: number, ...call: Parameters<Shop['run']>): Promise<void> {
    const child = this.run(...call);
    assert.equal(await child.ended, 0, child.output);
    assert.match(child.output, RegExp(`^count ${count}$`, 'm'));
  }

  async rejects(error: RegExp, ...call: Parameters<Shop['run']>): Promise<string> {
    const child = this.run(...call);
    assert.equal(await child.ended, 1, child.output);
    const [line = ''] = /^HoldfastError.*/m.exec(child.output) ?? [];
    assert.match(line, error);
    return line;
  }

  copyOfBackup(): string {
    const newest = readdirSync(this.backups).findLast((name) => name.endsWith('.hfb.gz'))!;
    copyFileSync(join(this.backups, newest), join(this.path, 'monday.hfb.gz'));
    return join(this.path, 'monday.hfb.gz');
  }
}

const service = (options = '{}', name = 'shop') =>
  `const node = Holdfast.service('${name}', ${options}); await node.start();`;

/** Returns code that kills its process after so many changes of folders. */
const killAt = (step: number) => `import fs from 'node:fs';
  import { syncBuiltinESMExports } from 'node:module';
  let left = ${step};
  for (const name of ['mkdirSync', 'renameSync']) {
    const call = fs[name];
    fs[name] = (...given) => (call(...given), --left || process.kill(process.pid, 'SIGKILL'));
  }
  syncBuiltinESMExports();`;

const CASES: Record<string, (shop: Shop) => Promise<void>> = {
  async '[START-2] production begins only in a folder that stays'(shop) {
    await shop.rejects(/Set HOLDFAST_DATA/, { HOLDFAST_DATA: undefined });
    await shop.rejects(/Set HOLDFAST_DATA/, { HOLDFAST_DATA: 'data' });
    assert.deepEqual(readdirSync(shop.path), ['events', 'package.json']);
    await shop.counts(1, { NODE_ENV: undefined, HOLDFAST_DATA: 'data' });
    await shop.rejects(/Set HOLDFAST_DATA/, { HOLDFAST_DATA: 'data' });
    await shop.counts(2);
    await shop.counts(3, { HOLDFAST_DATA: 'data' });
    // Release 0.8.0 leaves no mark.
    rmSync(join(shop.data, 'holdfast-holder.json'));
    await shop.counts(4, { NODE_ENV: undefined, HOLDFAST_DATA: 'data' });
    await shop.counts(5, { HOLDFAST_DATA: 'data' });
  },

  async '[START-2] the parents of the folder are not created'(shop) {
    const variables = { HOLDFAST_DATA: join(shop.path, 'volume/shop') };
    const error = await shop.rejects(/missing or not mounted/, variables);
    await shop.rejects(/not mounted/, { ...variables, HOLDFAST_DISCOVER: 'local:1-2' });
    mkdirSync(/mkdir -p (\S+)/.exec(error)![1]!);
    await shop.counts(1, variables);
  },

  async '[START-3] a drill takes neither the live folder nor the live backups'(shop) {
    const live = { HOLDFAST_SECRET: SECRET, HOLDFAST_BACKUPS: shop.backups };
    await shop.counts(1, live);
    const drill = { HOLDFAST_RESTORE: shop.copyOfBackup(), HOLDFAST_DATA: `${shop.data}-drill` };
    await shop.counts(2, live);
    const saved = readdirSync(shop.backups);
    await shop.rejects(/backups has data .*`restore`/, { ...live, ...drill });
    await shop.rejects(/data has data .*`restore`/, {
      ...live,
      ...drill,
      HOLDFAST_DATA: shop.data,
    });
    assert.deepEqual(readdirSync(shop.backups), saved);
    await shop.rejects(/a client uses/, { ...drill, HOLDFAST_ENDPOINTS: '127.0.0.1:1' });
    await shop.counts(2, drill);
    await shop.counts(3, drill);
    await prints(shop.run({ ...live, STAY: 'on' }), /^count 3$/m);
    await shop.rejects(/`restore`/, { ...live, HOLDFAST_RESTORE: drill.HOLDFAST_RESTORE });
  },

  async '[START-3] a restored service keeps the variable only on its own disk'(shop) {
    await shop.counts(1, { HOLDFAST_BACKUPS: shop.backups });
    const restored = {
      HOLDFAST_RESTORE: shop.copyOfBackup(),
      HOLDFAST_BACKUPS: `${shop.backups}2x`,
    };
    const live = { ...restored, HOLDFAST_DATA: `${shop.data}-restored` };
    const drill = { ...restored, HOLDFAST_DATA: `${shop.data}-drill` };
    for (const count of [2, 3]) await shop.counts(count, live);
    const saved = readdirSync(restored.HOLDFAST_BACKUPS);
    await shop.rejects(/2x has later data .*remove `restore`/, drill);
    assert.deepEqual(readdirSync(restored.HOLDFAST_BACKUPS), saved);
    await shop.counts(4, live);
    await shop.counts(5, { ...drill, HOLDFAST_RESTORE: undefined });
    // This store would be emptied, and then filled from the backups.
    const later = readdirSync(restored.HOLDFAST_BACKUPS);
    await shop.rejects(/2x has later data/, live);
    assert.deepEqual(readdirSync(restored.HOLDFAST_BACKUPS), later);
    rmSync(restored.HOLDFAST_RESTORE);
    await shop.rejects(/remove `restore`/, drill);
  },

  async '[AUTO-27] a restored folder replaces the backups only if it adopts them'(shop) {
    const live = { HOLDFAST_SECRET: SECRET, HOLDFAST_BACKUPS: shop.backups };
    await shop.counts(1, live);
    const drill = { ...live, HOLDFAST_DATA: `${shop.data}-drill` };
    const store = new FileLogStore({ path: join(drill.HOLDFAST_DATA, 'holdfast-log') });
    const peers = { local: '127.0.0.1:0' };
    await restoreBackup({ file: shop.copyOfBackup(), store, id: 'local', peers });
    await shop.counts(2, live);
    const saved = readdirSync(shop.backups);
    await shop.rejects(/comes from a restore/, drill);
    await shop.counts(2, { ...drill, HOLDFAST_BACKUPS: undefined });
    const error = await shop.rejects(/comes from a restore/, drill);
    assert.deepEqual(readdirSync(shop.backups), saved);
    await shop.counts(3, live);
    await shop.counts(3, { ...drill, HOLDFAST_ADOPTS: /HOLDFAST_ADOPTS=(\w+)/.exec(error)![1] });
    await shop.counts(4, { ...live, HOLDFAST_DATA: `${shop.data}-next` });
  },

  async '[START-4] a test leaves the folder, the store and the backups of production'(shop) {
    const instance = service(`{ store: new SqliteLogStore({ path: '${shop.path}/a.db' }) }`);
    const backups = { HOLDFAST_BACKUPS: shop.backups };
    await shop.counts(1, backups, instance);
    const own = { NODE_ENV: 'test', HOLDFAST_DATA: `${shop.data}-test` };
    await shop.rejects(/is a test.*data\./, { ...backups, NODE_ENV: 'test' }, instance);
    await shop.rejects(/is a test.*a\.db/, own, instance);
    await shop.rejects(/is a test.*backups/, { ...own, ...backups });
    await shop.counts(1, own);
    await shop.counts(2, backups, instance);
  },

  async '[START-4] a test leaves the store of a node with fixed peers'(shop) {
    const node = `const node = await Holdfast.start({
      id: 'a', listen: '127.0.0.1:0', store: new SqliteLogStore({ path: 'a.db' }) });`;
    await shop.counts(1, {}, node);
    const error = await shop.rejects(/is a test.*MemoryLogStore/, { NODE_ENV: 'test' }, node);
    await shop.counts(2, {}, node);
    rmSync(/delete (\S+)/.exec(error)![1]!);
    await shop.counts(3, { NODE_ENV: 'test' }, node);
  },

  async '[START-4] a test does not join the replicas of production'(shop) {
    const discover = await freeAddresses(2);
    const replicas = { HOLDFAST_DISCOVER: discover.join(), HOLDFAST_VOTERS: '1' };
    const live = shop.run({ ...replicas, HOLDFAST_LISTEN: discover[0], STAY: 'on' });
    await shop.init(discover);
    await prints(live, /^count 1$/m);
    const own = { HOLDFAST_LISTEN: discover[1], HOLDFAST_DATA: `${shop.data}-test` };
    await shop.rejects(/is a test.* runs in production/, { ...replicas, ...own, NODE_ENV: 'test' });
  },

  async '[START-4] another service does not open the folder, until it is renamed'(shop) {
    await shop.counts(1);
    const error = await shop.rejects(/data of the service shop/, {}, service('{}', 'store'));
    rmSync(/delete (\S+)/.exec(error)![1]!);
    await shop.counts(2, {}, service('{}', 'store'));
  },

  async '[START-5] a store that has lost its files is rejected'(shop) {
    await shop.counts(1, {}, service(`{ store: 'sqlite' }`));
    cpSync(shop.data, `${shop.data}-whole`, { recursive: true });
    truncateSync(join(shop.data, 'holdfast.db'));
    await shop.rejects(/holdfast\.db is missing or empty/);
    const [address] = await freeAddresses(1);
    const node = `const node = await Holdfast.start({ id: 'a', peers: { a: '${address}' },
      store: new SqliteLogStore({ path: 'data/holdfast.db' }) });`;
    await shop.rejects(/holdfast\.db is missing or empty.*delete \S+holdfast\.db\*/, {}, node);
    copyFileSync(`${shop.data}-whole/holdfast.db`, join(shop.data, 'holdfast.db'));
    await shop.counts(2, {}, service(`{ store: 'file' }`));
    for (const name of readdirSync(join(shop.data, 'holdfast-log')))
      rmSync(join(shop.data, 'holdfast-log', name), { recursive: true });
    await shop.rejects(/holdfast-log is missing or empty/);
  },

  async '[START-5] no node begins empty beside its former store'(shop) {
    const [address] = await freeAddresses(1);
    const node = (store: string) =>
      `const node = await Holdfast.start({ id: 'a', peers: { a: '${address}' },
        store: ${store} });`;
    await shop.counts(1, {}, node(`new FileLogStore({ path: 'a' })`));
    for (const path of ['a.db', 'a/a.db']) {
      await shop.rejects(
        /file store \S+a has data/,
        {},
        node(`new SqliteLogStore({ path: '${path}' })`),
      );
      assert.equal(existsSync(join(shop.path, path)), false);
    }
    await shop.counts(1, {}, node(`new SqliteLogStore({ path: 'b.db' })`));
    await shop.rejects(
      /sqlite store \S+b\.db has data/,
      {},
      node(`new FileLogStore({ path: 'b' })`),
    );
    const serve = `serve --id a --listen ${address} --store memory --data a`.split(' ');
    const memory = shop.start([resolve('bin/holdfast.js'), ...serve]);
    assert.notEqual(await memory.ended, 0);
    assert.match(memory.output, /memory store would begin empty/);
    await shop.counts(2, {}, node(`new FileLogStore({ path: 'a' })`));
  },

  async '[START-6] no process runs without the backups that another expects'(shop) {
    const backups = { HOLDFAST_BACKUPS: shop.backups };
    const without = shop.run({ STAY: 'on' });
    await prints(without, /^count 1$/m);
    await shop.rejects(/holds the store without/, backups);
    without.kill('SIGKILL');
    await without.ended;
    const saving = shop.run({ ...backups, STAY: 'on' });
    await prints(saving, /^count 2$/m);
    await shop.counts(3, {}, `const node = Holdfast.service('shop');`);
    saving.kill('SIGKILL');
    await saving.ended;
    await shop.rejects(/Set HOLDFAST_BACKUPS again/);
    await shop.counts(4, { HOLDFAST_MAY_LOSE_DATA: 'true' });
    await shop.counts(5);
  },

  async '[START-7] a misspelt variable stops a service and a command'(shop) {
    await shop.rejects(/HOLDFAST_BACKUP; did you mean HOLDFAST_BACKUPS/, { HOLDFAST_BACKUP: 'b' });
    await shop.counts(1, { HOLDFAST_PORT: 'tcp://127.0.0.1:1', HOLDFAST_DASHBOARD_THEME: 'dark' });
    const variables = { HOLDFAST_ENDPOINT: '127.0.0.1:1' };
    const command = shop.start([resolve('bin/holdfast.js'), 'get', 'orders'], variables);
    assert.equal(await command.ended, 2);
    assert.match(command.output, /did you mean HOLDFAST_ENDPOINTS/);
  },

  async '[START-7] the options of a later call count, or throw'(shop) {
    const first = `Holdfast.service('shop', { logLevel: 'warn' });`;
    await shop.rejects(/changes data/, {}, first + service(`{ data: 'other' }`));
    await shop.rejects(/changes store/, {}, first + service('{ store: () => 0 }'));
    const [a, b] = ['a', 'b'].map((path) => `{ store: new FileLogStore({ path: '${path}' }) }`);
    await shop.rejects(/changes store/, {}, `Holdfast.service('shop', ${a});${service(b)}`);
    await shop.counts(1, {}, first + service(`{ logLevel: 'warn' }`));
  },

  async '[START-8] a kill at any step of a first start needs no repair'(shop) {
    const opening = service(`{ store: 'file' }`);
    for (let step = 1; ; step++) {
      const variables = { HOLDFAST_DATA: `${shop.data}-${step}` };
      const first = shop.run(variables, killAt(step) + opening);
      await first.ended;
      if (/^count/m.test(first.output)) return assert.ok(step > 4, `${step} steps`);
      await shop.counts(1, variables, opening);
    }
  },
};

describe('starts', { concurrency: 2 }, () => {
  for (const [name, run] of Object.entries(CASES)) {
    test(name, async () => {
      await using shop = new Shop();
      await run(shop);
    });
  }
});
