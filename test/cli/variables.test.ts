/** `serve` and services read one table of variables. */
import assert from 'node:assert/strict';
import { homedir } from 'node:os';
import { test } from 'node:test';
import { checkConfig } from '../../src/cli/config/load.ts';
import { fromEnvironment } from '../../src/cli/config/sources.ts';
import { startOptions } from '../../src/cli/config/start-options.ts';
import { withVariables } from '../../src/embed/service/variables.ts';
import { knownVariables } from '../../src/settings/service-variables.ts';
import { SETTING_NAMES } from '../../src/settings/setting-tables.ts';

type Variables = Record<string, string>;

const REPLICA = {
  HOLDFAST_DISCOVER: 'dns:shop:7400',
  HOLDFAST_CREATE: 'true',
  HOLDFAST_DATA: 'data',
};
const SWITCH = { on: true, FALSE: false };
/** For each variable that both read: its option, and texts with their values. */
const SHARED: Record<string, [string, Record<string, unknown>]> = {
  LISTEN: ['listen', { '[::]:7400': '[::]:7400' }],
  ADVERTISE: ['advertise', { 'a:7400': 'a:7400' }],
  DISCOVER: ['discover', { 'a:1, b:1': ['a:1', 'b:1'], 'srv:shop': 'srv:shop' }],
  CREATE: ['create', { ...SWITCH, '2030-01-31': new Date('2030-01-31') }],
  VOTERS: ['voters', { 5: 5 }],
  ZONE: ['zone', { one: 'one' }],
  HAND_OVER: ['handOver', { 0: 0, '5s': '5s' }],
  EPHEMERAL: ['ephemeral', SWITCH],
  MANUAL_RECOVERY: ['manualRecovery', SWITCH],
  HOLD_LEVEL: ['holdLevel', SWITCH],
  INSECURE: ['insecure', SWITCH],
  RESTORE: ['restore', { '"a b.hfb"': 'a b.hfb' }],
  BACKUPS: ['backups', { 's3://bucket/shop': 's3://bucket/shop' }],
  BACKUP_INTERVAL: ['backupInterval', { '5m': '5m' }],
  ADOPTS: ['adopts', { '0123456789abcdef': '0123456789abcdef' }],
  STORE: ['store', { sqlite: 'sqlite', level: 'level', file: 'file' }],
  DATA: ['data', { '~/shop': `${homedir()}/shop` }],
  SKIP_ENTRY: ['skipEntries', { '1-0-9f3a61c4, 2-0-9f3a61c4': ['1-0-9f3a61c4', '2-0-9f3a61c4'] }],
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
/** These choose the mode or the secret, and have tests of their own. */
const SPECIAL = new Set(['ENDPOINTS', 'SECRET', 'SECRET_FILE']);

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
    if (name in SHARED || SPECIAL.has(name)) continue;
    const { options, warnings } = ofService({ ...REPLICA, [variable]: 'not valid' });
    assert.deepEqual(options, ofService(REPLICA).options, variable);
    const named = warnings.map((text) => text.split(' ')[0]);
    assert.deepEqual(named, readBy.includes('commands') ? [] : [variable]);
  }
});

test('[SERVICE-20] a warning names the right variable or option, and no value', () => {
  for (const [variable, remedy] of Object.entries({
    HOLDFAST_BACKUP: /did you mean HOLDFAST_BACKUPS\?/,
    HOLDFAST_ENDPOINT: /did you mean HOLDFAST_ENDPOINTS\?/,
    HOLDFAST_SECRETS: /did you mean HOLDFAST_SECRET\?/,
    HOLDFAST_DATA_DIR: /did you mean HOLDFAST_DATA\?/,
    HOLDFAST_AUDIT: /the option `audit`/,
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

test('[SERVICE-20] a typo is named also where it fails the start', () => {
  const warnings: string[] = [];
  const variables = { NODE_ENV: 'production', HOLDFAST_DISCOVERY: 'local' };
  assert.throws(() => withVariables({}, variables, (text) => warnings.push(text)));
  assert.match(warnings.join(), /did you mean HOLDFAST_DISCOVER\?/);
});

test('[SERVICE-20] a wrong value fails only a process that uses it', () => {
  const wrong = { HOLDFAST_VOTERS: '2' };
  assert.throws(() => ofService({ ...REPLICA, ...wrong }), /HOLDFAST_VOTERS: it must be 1, 3/);
  assert.equal(withVariables({ voters: 5 }, { ...REPLICA, ...wrong }).voters, 5);
  assert.deepEqual(ofService(wrong), ofService({}));
  const client = { HOLDFAST_ENDPOINTS: 'a:1' };
  assert.deepEqual(ofService({ ...client, HOLDFAST_LISTEN: ':' }), ofService(client));
});

test('[SERVICE-20] an invalid store or skip token is ignored with a warning', () => {
  for (const variable of ['HOLDFAST_STORE', 'HOLDFAST_SKIP_ENTRY']) {
    const { options, warnings } = ofService({ ...REPLICA, [variable]: 'none' });
    assert.deepEqual(options, ofService(REPLICA).options);
    assert.match(warnings.join(), new RegExp(`^${variable} has no effect: it must`));
  }
});
