/** `serve` and services read one table of variables. */
import assert from 'node:assert/strict';
import { homedir } from 'node:os';
import { test } from 'node:test';
import { checkConfig } from '../../src/cli/config/load.ts';
import { fromEnvironment } from '../../src/cli/config/sources.ts';
import { startOptions } from '../../src/cli/config/start-options.ts';
import { withVariables } from '../embed/support/variables.ts';
import { knownVariables } from '../../src/settings/service-variables.ts';
import { SETTING_NAMES } from '../../src/settings/setting-tables.ts';

type Variables = Record<string, string>;

const REPLICA = {
  HOLDFAST_DISCOVER: 'dns:shop:7400',
  HOLDFAST_DATA: 'data',
};
const SWITCH = { on: true, FALSE: false };
/** For each variable that both read: its option, and texts with their values. */
const SHARED: Record<string, [string, Record<string, unknown>]> = {
  LISTEN: ['listen', { '[::]:7400': '[::]:7400' }],
  ADVERTISE: ['advertise', { 'a:7400': 'a:7400' }],
  DISCOVER: ['discover', { 'a:1, b:1': ['a:1', 'b:1'], 'srv:shop': 'srv:shop' }],
  VOTERS: ['voters', { 5: 5 }],
  ZONE: ['zone', { one: 'one' }],
  HAND_OVER: ['handOver', { 0: 0, '5s': '5s' }],
  HOLD_LEVEL: ['holdLevel', SWITCH],
  INSECURE: ['insecure', SWITCH],
  PUBLIC_METRICS: ['publicMetrics', SWITCH],
  RESTORE: ['restore', { '"a b.hfb"': 'a b.hfb' }],
  BACKUPS: ['backups', { 's3://bucket/shop': 's3://bucket/shop' }],
  BACKUP_INTERVAL: ['backupInterval', { '5m': '5m' }],
  ADOPTS: ['adopts', { '0123456789abcdef': '0123456789abcdef' }],
  STORE: ['store', { sqlite: 'sqlite', level: 'level', file: 'file' }],
  DATA: ['data', { '~/shop': `${homedir()}/shop` }],
  SKIP_ENTRY: ['skipEntries', { '1-0-9f3a61c4, 2-0-9f3a61c4': ['1-0-9f3a61c4', '2-0-9f3a61c4'] }],
  AUDIT: ['audit', { '~/audit': `${homedir()}/audit`, '-': '-' }],
  LOG_LEVEL: ['logLevel', { error: 'error' }],
  HTTP: [
    'http',
    {
      ...SWITCH,
      'http://a:9100/': { listen: 'a:9100', tls: false },
      'https://a:9100': { listen: 'a:9100' },
    },
  ],
};
/** These choose the mode, the secret, the thread or memory, and have tests of their own. */
const SPECIAL = new Set(['ENDPOINTS', 'SECRET', 'SECRET_FILE', 'THREAD', 'MAY_LOSE_DATA']);

function ofServe(variables: Variables): Record<string, unknown> {
  const { values } = checkConfig([fromEnvironment(variables, SETTING_NAMES, assert.fail)]);
  return { ...startOptions(values), data: values.data, store: values.store };
}

function ofService(variables: Variables) {
  const warnings: string[] = [];
  const options = withVariables({}, variables, (text) => warnings.push(text));
  return { options: options as Record<string, unknown>, warnings };
}

test('[SERVICE-20] a variable gives serve and a service the same option', () => {
  for (const [name, [option, samples]] of Object.entries(SHARED)) {
    for (const [text, value] of Object.entries(samples)) {
      const variables = { ...REPLICA, [`HOLDFAST_${name}`]: text };
      const { options, warnings } = ofService(variables);
      assert.deepEqual([options[option], ofServe(variables)[option], warnings], [value, value, []]);
    }
  }
});

test('[SERVICE-20] any other has no effect, and is named unless commands read it', () => {
  for (const [variable, { readBy }] of knownVariables()) {
    const name = variable.replace('HOLDFAST_', '');
    if (name in SHARED || SPECIAL.has(name) || name.startsWith('TLS_')) continue;
    const { options, warnings } = ofService({ ...REPLICA, [variable]: 'not valid' });
    assert.deepEqual(options, ofService(REPLICA).options, variable);
    const named = warnings.map((text) => text.split(' ')[0]);
    assert.deepEqual(named, readBy.includes('commands') ? [] : [variable]);
  }
});

test('[SERVICE-20] a warning names the right variable or option, and no value', () => {
  for (const [variable, remedy] of Object.entries({
    HOLDFAST_ETCD: /the option `etcd`/,
    HOLDFAST_MAX_STATE_BYTES: /the option `settings: \{ maxStateBytes \}`/,
    HOLDFAST_WHATEVER: /correct or unset it/,
  })) {
    const [warning = ''] = ofService({ [variable]: 'hunter2' }).warnings;
    assert.match(warning, remedy);
    assert.doesNotMatch(warning, /hunter2/);
  }
  const quiet = { HOLDFAST_SERVICE_HOST: 'a', HOLDFAST_PORT: 'tcp://a:1', HOLDFAST_BACKUP: '' };
  assert.deepEqual(ofService(quiet).warnings, []);
});

test('[START-7] a misspelt variable fails the start, and its value is not shown', () => {
  for (const [typo, meant] of Object.entries({
    BACKUP: 'BACKUPS',
    BACKUP_DIR: 'BACKUPS',
    AUDIT_FILE: 'AUDIT',
    ENDPOINT: 'ENDPOINTS',
    SECRETS: 'SECRET',
    DATA_DIR: 'DATA',
    DISCOVERY: 'DISCOVER',
  })) {
    const variables = { NODE_ENV: 'production', [`HOLDFAST_${typo}`]: 'hunter2' };
    const error = RegExp(`^(?!.*hunter2).*HOLDFAST_${typo}; did you mean HOLDFAST_${meant}\\?`);
    assert.throws(() => withVariables({}, variables), error);
  }
});

test('[SERVICE-1522] a service rejects a variable for TLS that no option replaces', () => {
  const files = {
    HOLDFAST_TLS_CA: 'ca.pem',
    HOLDFAST_TLS_CERT: 'a.pem',
    HOLDFAST_TLS_KEY: 'a.key',
  };
  const tls = { cert: 'cert', key: 'key' };
  assert.throws(() => withVariables({}, { HOLDFAST_TLS_SERVER_NAME: 'a' }), /serverName: /);
  for (const mode of [{}, REPLICA, { HOLDFAST_ENDPOINTS: 'a:1' }]) {
    const variables = { ...mode, ...files };
    assert.throws(() => withVariables({}, variables), /_CA, HOLDFAST_TLS_CERT, .*tls: \{ ca: /);
    assert.throws(() => withVariables({ tls }, variables), /does not read HOLDFAST_TLS_CA: /);
    assert.equal(withVariables({ tls: { ...tls, ca: 'ca' } }, variables).tls?.ca, 'ca');
  }
});

test('[SERVICE-20] a wrong value fails only a process that uses it', () => {
  const wrong = { HOLDFAST_VOTERS: '2' };
  assert.throws(() => ofService({ ...REPLICA, ...wrong }), /HOLDFAST_VOTERS: it must be 1, 3/);
  assert.equal(withVariables({ voters: 5 }, { ...REPLICA, ...wrong }).voters, 5);
  assert.deepEqual(ofService(wrong), ofService({}));
  const client = { HOLDFAST_ENDPOINTS: 'a:1' };
  assert.deepEqual(ofService({ ...client, HOLDFAST_LISTEN: ':' }), ofService(client));
});

test('[SERVICE-20] an invalid store or skip token fails the start', () => {
  for (const variable of ['HOLDFAST_STORE', 'HOLDFAST_SKIP_ENTRY']) {
    assert.throws(() => ofService({ ...REPLICA, [variable]: 'none' }), {
      code: 'invalid-argument',
      message: new RegExp(`^${variable}: it must`),
    });
  }
});

test('[SERVICE-20] a store that the process cannot use fails the start', () => {
  const inMemory = { ...REPLICA, HOLDFAST_DATA: '' };
  assert.deepEqual(
    ofService({ ...inMemory, HOLDFAST_STORE: 'memory' }),
    ofService({ ...inMemory, HOLDFAST_MAY_LOSE_DATA: 'true' }),
  );
  assert.throws(
    () => ofService({ ...inMemory, HOLDFAST_STORE: 'sqlite' }),
    /HOLDFAST_STORE=sqlite needs a data directory: set HOLDFAST_DATA/,
  );
  for (const onDisk of [REPLICA, { HOLDFAST_DISCOVER: 'local' }]) {
    assert.throws(
      () => ofService({ ...onDisk, HOLDFAST_STORE: 'memory' }),
      /HOLDFAST_STORE=memory suits only a replica without HOLDFAST_DATA/,
    );
  }
});

test('[DURABLE-1] HOLDFAST_MAY_LOSE_DATA allows memory, and leaves a given disk in use', () => {
  const allowed = { ...REPLICA, HOLDFAST_MAY_LOSE_DATA: 'true' };
  assert.equal(ofServe({ ...allowed, HOLDFAST_DATA: '' })['store'], 'memory');
  assert.deepEqual(ofServe(allowed)['store'], ofServe(REPLICA)['store']);
  const { options, warnings } = ofService(allowed);
  assert.deepEqual([options['mayLoseData'], options['data'], warnings], [true, 'data', []]);
  assert.equal(withVariables({ mayLoseData: false }, allowed).mayLoseData, false);
});

function threadOf(HOLDFAST_THREAD: string, options = {}): boolean | undefined {
  return withVariables(options, { HOLDFAST_THREAD }).thread;
}

test('[SERVICE-82] `thread` overrides its variable, whose invalid value fails the start', () => {
  assert.deepEqual([threadOf('true'), threadOf('true', { thread: false })], [true, false]);
  assert.throws(() => threadOf('4'), /HOLDFAST_THREAD: it must be true or false/);
  assert.equal(threadOf('4', { thread: false }), false);
  assert.equal(threadOf('4', { endpoints: ['127.0.0.1:1'] }), undefined);
});
