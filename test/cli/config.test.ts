/** The settings of `serve` from flags, variables and files, and the command that shows them. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fromFile, parseConfig } from '../../src/cli/config/config-file.ts';
import { checkConfig } from '../../src/cli/config/load.ts';
import { variableOf } from '../../src/settings/variable-names.ts';
import { SETTING_NAMES } from '../../src/settings/setting-tables.ts';
import { fromEnvironment, type Settings } from '../../src/cli/config/sources.ts';
import { startOptions } from '../../src/cli/config/start-options.ts';
import { runCli, type CliResult } from './run-cli.ts';
import { checkSpelling } from '../../src/settings/spelling.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-config-'));
after(() => rmSync(directory, { recursive: true }));

const OWN = ['--id', 'a', '--listen', '127.0.0.1:7600', '--store', 'memory'];
const SAMPLE = `# Ours.
id: 01
listen: 0.0.0.0:7600
peers:
  01: 10.0.0.1:7600   # this one
  b: 10.0.0.2:7600
data: data/a
hold-level: yes
tickMs: 10
`;

function save(name: string, content: string | Uint8Array): string {
  const file = join(directory, name);
  writeFileSync(file, content);
  return file;
}

function variables(environment: Record<string, string>, ignored: string[] = []): Settings {
  checkSpelling(environment, SETTING_NAMES);
  return fromEnvironment(environment, SETTING_NAMES, (name) => ignored.push(name));
}

const inFile = (text: string): Settings => parseConfig(text, 'node.yaml', SETTING_NAMES);

/** Runs `holdfast config` with these variables. */
async function config(
  args: string[],
  environment: Record<string, string> = {},
): Promise<CliResult> {
  Object.assign(process.env, environment);
  try {
    return await runCli(['config', ...args]);
  } finally {
    for (const name of Object.keys(environment)) delete process.env[name];
  }
}

async function rejected(rule: RegExp, args: string[], environment?: Record<string, string>) {
  const { code, stdout, stderr } = await config(args, environment);
  assert.match(stderr, rule);
  assert.deepEqual([code, stdout, stderr.split('\n').length], [2, '', 2]);
}

test('[CONF-1] every setting can be given by a variable and in a file', async () => {
  assert.equal(variableOf('hold-level'), 'HOLDFAST_HOLD_LEVEL');
  assert.equal(variableOf('maxTxnOps'), 'HOLDFAST_MAX_TXN_OPS');
  assert.ok(
    ['peers', 'tickMs', 'maxKeyBytes', 'maxClients'].every((n) => SETTING_NAMES.includes(n)),
  );
  const environment = Object.fromEntries(SETTING_NAMES.map((name) => [variableOf(name), '1']));
  assert.deepEqual([...variables(environment).keys()], SETTING_NAMES);
  const text = SETTING_NAMES.map((name) => `${name}: 1\n`).join('');
  assert.deepEqual([...inFile(text).keys()], SETTING_NAMES);
});

test('[CONF-2] flags win over variables, these over the file, and it over defaults', async () => {
  const file = save('order.yaml', 'id: f\nadvertise: f:1\ncluster: f\nroute:\ntickMs: 30\n');
  const environment = {
    HOLDFAST_CONFIG: file,
    HOLDFAST_ID: 'e',
    HOLDFAST_ADVERTISE: 'e:1',
    HOLDFAST_CLUSTER: '',
  };
  const { stdout } = await config([...OWN, '--set', 'heartbeatMs=90'], environment);
  const lines = new Map(stdout.split('\n').map((line) => [line.split('\t')[0], line]));
  for (const line of [
    'id\ta\t--id',
    'advertise\te:1\tHOLDFAST_ADVERTISE',
    `cluster\tf\t${file}:3`,
    'route\t-\tdefault',
    `tickMs\t30\t${file}:5`,
    'heartbeatMs\t90\t--set',
    'electionTimeoutMs\t400\tdefault',
  ]) {
    assert.equal(lines.get(line.split('\t')[0]), line);
  }
});

test('[CONF-3] settings that exclude each other: the stronger source decides', async () => {
  const file = inFile('id: a\nlisten: h:1\npeers: a=h:1\nlog-level: warn\ntoken: t\n');
  const { values } = checkConfig([
    variables({ HOLDFAST_JOIN: '1', HOLDFAST_VERBOSE: 'true', HOLDFAST_TOKEN_FILE: 'f' }),
    file,
  ]);
  assert.deepEqual([values.join, values.peers], [true, undefined]);
  assert.deepEqual([values['log-level'], values.token], ['debug', undefined]);
  await rejected(/--join and --peers exclude each other/, [...OWN, '--join', '--peers', 'a=h:1']);
});

test('[CONF-4] the file is YAML or JSON, as editors and Windows save it', async () => {
  const yaml = checkConfig([inFile(SAMPLE)]).values;
  assert.deepEqual([yaml.id, yaml['hold-level'], yaml.tickMs], ['01', true, 10]);
  assert.deepEqual(yaml.peers, { '01': '10.0.0.1:7600', b: '10.0.0.2:7600' });
  const json = `// Ours.
{ "id": "01", /* "quoted" */ "listen": "0.0.0.0:7600", // and this
  "peers": { "01": "10.0.0.1:7600", "b": "10.0.0.2:7600" }, "data": "data/a",
  "hold-level": true, "tickMs": 10, }`;
  const windows = `\ufeff${SAMPLE.replaceAll('\n', '\r\n')}`;
  const saved = {
    json,
    mark: windows,
    utf16: Buffer.from(windows, 'utf16le'),
    mac: SAMPLE.replaceAll('\n', '\r'),
    list: SAMPLE.replace(/peers:[^]*?data/, 'peers: [01=10.0.0.1:7600, b=10.0.0.2:7600]\ndata'),
  };
  for (const [name, content] of Object.entries(saved)) {
    const file = await fromFile(save(name, content), SETTING_NAMES);
    assert.deepEqual(checkConfig([file]).values, yaml, name);
  }
});

test('[REPLICA-50] the settings of a replica come from flags, variables and the file', async () => {
  const file = inFile('discover: [h:1, srv:2]\nvoters: 5\nid:');
  const environment = variables({
    HOLDFAST_ZONE: 'z',
    HOLDFAST_HAND_OVER: '0',
    HOLDFAST_RESTORE: 'b',
  });
  const options: Record<string, unknown> = {
    ...startOptions(checkConfig([environment, file]).values),
  };
  const names = ['discover', 'voters', 'zone', 'handOver', 'restore', 'id', 'peers'];
  assert.deepEqual(
    names.map((name) => options[name]),
    [['h:1', 'srv:2'], 5, 'z', 0, 'b', undefined, undefined],
  );
  const right = ['--discover', 'dns:app:7400', '--store', 'memory'];
  // Flags override the fixed peers that are still in the node's file.
  const shown = await config([...right, '--config', save('fixed.yaml', SAMPLE)]);
  assert.match(shown.stdout, /^id\t-\t.*^discover\tdns:app:7400\t--discover$.*^voters\t3\t/ms);
  await rejected(/--discover: it must be dns:NAME:PORT/, [...right, '--discover', 'dns:app']);
  await rejected(/--voters: it must be 1, 3, 5 or 7/, [...right, '--voters', '4']);
  await rejected(/--hand-over: it must be 0 or a duration/, [...right, '--hand-over', 'soon']);
  await rejected(/--discover and --id exclude each other/, [...right, '--id', 'a']);
  await rejected(/--zone: zone applies only with --discover/, [...OWN, '--zone', 'x']);
});

test('[CONF-4] the example of the manual works as it stands', async () => {
  const page = readFileSync('docs/reference/configuration.md', 'utf8');
  const [, example = ''] = /^```yaml\n([^]*?)^```/m.exec(page) ?? [];
  const args = ['--config', save('node.yaml', example), '--check'];
  assert.deepEqual(await config(args), { code: 0, stdout: '', stderr: '' });
});

test('[CONF-5] a wrong name or value is rejected with its source and the rule', async () => {
  const at = (text: string): string[] => [...OWN, '--config', save('wrong.yaml', text)];
  await rejected(
    /wrong\.yaml:2: there is no setting 'advertize'; did you mean 'adv/,
    at('\nadvertize: x'),
  );
  await rejected(/wrong\.yaml:1: tickMs: it must be a number above 0.*not '5s'/, at('tickMs: 5s'));
  await rejected(/wrong\.yaml:1: .* in YAML write 'id: host:port'/, at('peers:\n  a:h:1'));
  await rejected(/wrong\.yaml:1: advertise: it must be a single value/, at('advertise: { a: b }'));
  await rejected(/wrong\.yaml:1: maxKeyBytes: it must be a whole number/, at('maxKeyBytes: 1.5'));
  await rejected(/wrong\.yaml:1: advertise: an address must be host:port/, at('advertise: [::1]'));
  await rejected(/wrong\.yaml:2: Map keys must be unique/, at('cluster: a\ncluster: b'));
  await rejected(/wrong\.yaml:1: .*write `name: value`, not/, at('cluster = "a"'));
  await rejected(
    /heartbeatMs \(5\) must be at least.*heartbeatMs comes from .*yaml:1/,
    at('heartbeatMs: 5'),
  );
  await rejected(/cannot read the configuration file.*no such file/, [
    ...OWN,
    '--config',
    'nowhere',
  ]);
  await rejected(/--store: it must be sqlite, level, file or memory, not 'x'/, [
    ...OWN,
    '--store',
    'x',
  ]);
  await rejected(/HOLDFAST_STORE: it must be sqlite/, OWN.slice(0, 4), { HOLDFAST_STORE: 'x' });
  await rejected(/--set: there is no setting 'tickMS'; did you mean 'tickMs'/, [
    ...OWN,
    '--set',
    'tickMS=5',
  ]);
  await rejected(/serve needs --listen.*HOLDFAST_LISTEN/, OWN.slice(0, 2));
});

test('[CONF-6] a misspelt variable is rejected; those of Kubernetes and of scripts are not', () => {
  const misspelt = { HOLDFAST_TLSCA: 'ca.pem' };
  assert.throws(
    () => variables(misspelt),
    /no setting HOLDFAST_TLSCA; did you mean HOLDFAST_TLS_CA\?/,
  );
  const ignored: string[] = [];
  const others = {
    HOLDFAST_SERVICE_HOST: '10.0.0.1',
    HOLDFAST_PORT: 'tcp://10.0.0.1:7400',
    HOLDFAST_PORT_7400_TCP_ADDR: '10.0.0.1',
    HOLDFAST_ENDPOINTS: 'x',
    HOLDFAST_IMAGE: 'x',
  };
  assert.equal(variables(others, ignored).size, 0);
  assert.deepEqual(ignored, ['HOLDFAST_IMAGE']);
});

test('[CONF-7] config prints text, a table or JSON, and no secret', async () => {
  const args = [...OWN, '--token', 'hush', '--set', 'maxClients=5'];
  for (const format of ['simple', 'json', 'table']) {
    const { code, stdout, stderr } = await config([...args, '-w', format]);
    assert.deepEqual([code, stderr], [0, '']);
    assert.match(stdout, /maxClients/);
    assert.doesNotMatch(stdout, /hush/);
    if (format !== 'json') continue;
    const rows: { name: string }[] = JSON.parse(stdout);
    const row = rows.find(({ name }) => name === 'maxClients');
    assert.deepEqual(row, { name: 'maxClients', value: 5, source: 'flag', place: '--set' });
  }
});

test('[CONF-8] config --check prints nothing, and reads the certificates as well', async () => {
  assert.deepEqual(await config([...OWN, '--check']), { code: 0, stdout: '', stderr: '' });
  const tls = ['--tls-cert', 'package.json', '--tls-key', 'package.json'];
  assert.equal((await config([...OWN, ...tls])).code, 0);
  await rejected(/tls.cert \('.+'\) is not a PEM text/, [...OWN, ...tls, '--check']);
});

test('[CONF-8] config --check prints the warnings of a start about certificates', async () => {
  const files = { ca: 'cluster-ca.pem', cert: 'stranger.pem', key: 'stranger.key' };
  const tls = Object.entries(files).flatMap(([name, file]) => [
    `--tls-${name}`,
    `test/transport/fixtures/${file}`,
  ]);
  const { code, stderr } = await config([...OWN, ...tls, '--check']);
  assert.equal(code, 0);
  assert.match(stderr, /^warning: tls.cert \('.+stranger.pem'\) chains to the issuer /);
});

test('[CONF-9] serve takes the limits that a new cluster begins with', async () => {
  const file = inFile(
    'id: a\nlisten: h:1\nmaxKeyBytes: 99\nmaxClients: 7\nmaxStateBytes: Infinity',
  );
  const options = startOptions(checkConfig([variables({ HOLDFAST_TICK_MS: '10' }), file]).values);
  assert.deepEqual(options.limits, { maxKeyBytes: 99 });
  assert.deepEqual(options.settings, { tickMs: 10, maxStateBytes: Infinity });
  assert.deepEqual(options.serviceLimits, { maxClients: 7 });
});

function httpOf(typed: string): unknown {
  const file = inFile(`id: a\nlisten: h:1\nhttp: ${typed}`);
  return startOptions(checkConfig([file]).values).http;
}

test('[CONF-1] http is a place, on or off', () => {
  assert.deepEqual(['off', 'false', 'on', ''].map(httpOf), [false, false, true, true]);
  assert.deepEqual(httpOf('h:2'), { listen: 'h:2' });
  assert.deepEqual(httpOf('http://h:2/'), { listen: 'h:2', tls: false });
  assert.deepEqual(httpOf('on\nhttp-page: false'), { page: false });
  assert.deepEqual(httpOf('h:2\nhttp-page: false'), { listen: 'h:2', page: false });
  assert.deepEqual(httpOf('off\nhttp-page: false'), false);
  assert.throws(() => httpOf('constructor'), /http: it must be host:port/);
  assert.throws(() => httpOf('9090'), /node.yaml:3: http: it must be host:port.*not '9090'/);
});
