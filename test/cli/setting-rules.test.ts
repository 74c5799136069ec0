/** The API and the command line accept the same values for every setting and limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { HoldfastError } from '../../src/base/index.ts';
import { withServeFlags } from '../../src/cli/config/flags.ts';
import { checkConfig } from '../../src/cli/config/load.ts';
import { GROUPS, SETTING_NAMES } from '../../src/settings/setting-tables.ts';
import { fromFlags } from '../../src/cli/config/sources.ts';
import { startOptions } from '../../src/cli/config/start-options.ts';
import { ExitError } from '../../src/cli/exit.ts';
import { defaultSettings, Holdfast, MemoryLogStore } from '../../src/index.ts';
import { SETTING_TABLES } from '../../src/settings/setting-tables.ts';
import { runCli } from './run-cli.ts';

const NODE = { id: 'a', listen: '127.0.0.1:7400', store: new MemoryLogStore() };
const FLAGS = ['--id', 'a', '--listen', NODE.listen, '--store', 'memory'];
const NUMBERS = [-1, 0, 0.5, 1, 2 ** 53, Infinity, Number.NaN];

const check = (options: object): ReturnType<typeof Holdfast.check> =>
  Holdfast.check({ ...options, ...NODE });

const ofFlags = fromFlags(
  withServeFlags(new Command()).parse(FLAGS, { from: 'user' }),
  SETTING_NAMES,
);

/** The options that `serve` passes to the API for one setting. */
function optionsOfServe(name: string, value: string): object {
  const given = new Map([[name, { value, source: 'environment', place: name } as const]]);
  return startOptions(checkConfig([ofFlags, given]).values);
}

/** The values that a node would use, or undefined if the options are rejected. */
function outcomeOf(options: () => { readonly limits?: object }): object | undefined {
  try {
    const given = options();
    return { ...check(given), limits: given.limits ?? {} };
  } catch (error) {
    if (error instanceof HoldfastError || error instanceof ExitError) return undefined;
    throw error;
  }
}

for (const option of ['settings', 'limits', 'serviceLimits'] as const) {
  test(`[CONF-19] the API and serve accept the same values in ${option}`, () => {
    const table: Readonly<Record<string, { default: number | boolean }>> = SETTING_TABLES[option];
    for (const name of GROUPS[option]) {
      const usual = table[name]!.default;
      for (const value of typeof usual === 'boolean' ? [true, false] : [usual, ...NUMBERS]) {
        const ofApi = outcomeOf(() => ({ [option]: { [name]: value } }));
        const ofServe = outcomeOf(() => optionsOfServe(name, String(value)));
        assert.deepEqual(ofServe, ofApi, `${name}=${value}`);
        if (value === usual) assert.ok(ofApi, `${name} accepts its default`);
        if (value === -1) assert.equal(ofApi, undefined, `${name} rejects -1`);
      }
    }
  });
}

test('[CONF-19] each name belongs to one table, so that serve knows where it goes', () => {
  const names = Object.values(SETTING_TABLES).flatMap((table) => Object.keys(table));
  const repeated = names.filter((name, i) => names.indexOf(name) !== i);
  assert.deepEqual(repeated, ['maxCommandBytes']);
  assert.deepEqual(Object.values(GROUPS).flat(), [...new Set(names)]);
});

test('[CONF-19] --set takes slowRequestMs=0, and the fraction that its advice names', async () => {
  const pairs = ['slowRequestMs=0', 'heartbeatMs=80.1250'];
  const { code, stdout } = await runCli(['config', ...FLAGS, '--set', ...pairs]);
  assert.equal(code, 0);
  assert.match(stdout, /^heartbeatMs\t80.125\t--set$.*^slowRequestMs\t0\t--set$/ms);
  assert.throws(() => optionsOfServe('slowRequestMs', ' '), /it must be 0 or a number above it/);
});

test('[CONF-19] the API takes the settings that it returns, and undefined for a default', () => {
  const checked = check({});
  const { settings, serviceLimits } = checked;
  assert.deepEqual(settings, defaultSettings);
  assert.deepEqual(check({ settings, serviceLimits }), checked);
  const unset = { settings: { tickMs: undefined }, serviceLimits: { maxFrameBytes: undefined } };
  assert.deepEqual(check(unset), checked);
  assert.throws(() => check({ settings: { tickMs: '20' } }), /a number is expected, not text/);
});

test('[CONF-19] a limit of connections that is undefined has its default', async () => {
  const serviceLimits = { maxClientsPerAddress: undefined as never };
  const store = new MemoryLogStore();
  await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, serviceLimits });
  assert.equal((await runCli(['put', 'k', 'v', '--endpoints', node.address])).code, 0);
});
