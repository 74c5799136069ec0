/** Inputs of `import` that other programs wrote, and those that can be read in two ways. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read, reads } from './import-reader.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** The same objects as an array in one line and in many, as lines, and as `jq` prints them. */
function layouts(...objects: readonly string[]): readonly string[] {
  const spread = objects.map((one) => one.replace('{', '{\n  ').replaceAll(',"', ',\n  "'));
  const arrays = [`[${objects.join(',')}]`, `[\n${spread.join(',\n')}\n]\n`];
  return [...arrays, objects.join('\r\n'), spread.join('\n')];
}

const PAIRS = { rate: '100', leader: 'web-1' };

test('[CLI-772] a record of Consul is recognised whatever its flags are', async () => {
  const [rate, leader] = [base64('100'), base64('web-1')];
  for (const flags of ['3304740253564472344', '"3304740253564472344"', '"0"', '3.3e18', 'null']) {
    const exported = layouts(
      `{"key":"rate","flags":0,"value":"${rate}"}`,
      `{"key":"leader","flags":${flags},"value":"${leader}"}`,
    );
    const fromApi = layouts(
      `{"Key":"leader","Flags":${flags},"Value":"${leader}"}`,
      `{"LockIndex":0,"Key":"rate","Value":"${rate}"}`,
    );
    for (const input of [...exported, ...fromApi]) await reads(input, PAIRS);
  }
});

test('[CLI-772] a record of etcd is recognised with and without its response', async () => {
  const kvs = Object.entries(PAIRS).map(([key, value]) =>
    JSON.stringify({ key: base64(key), mod_revision: '2', value: base64(value) }),
  );
  const responses = kvs.map((one) => `{"count":1,"kvs":[${one}],"header":{"revision":4}}`);
  const empty = '{"header":{"revision":4}}';
  for (const input of [...layouts(...kvs), ...layouts(empty, ...responses)]) {
    await reads(input, PAIRS);
  }
  await reads(`own\tMTAw\n[${kvs.join(',')}]\n`, { own: 'MTAw', ...PAIRS });
});

test('[CLI-772] a value that may be base64 of another store is rejected', async () => {
  const consul = `{"key":"rate","flags":0,"value":"${base64('100')}"}`;
  const value = `"value":"${base64('web-1')}"`;
  const inputs = [
    `[{"key":"leader",${value}},${consul}]`,
    `${consul}\n{"key":"leader",${value}}`,
    `${consul}\n{"key":"leader","flags":"lock",${value}}`,
    `{"key":"leader","flags":0,"session":"s",${value}}\n${consul}`,
    `{"key":"${base64('leader')}","modRevision":"2",${value}}\n{"key":"rate","value":"100"}`,
    `key,version,value\n${base64('leader')},1,${base64('web-1')}\nrate,1,100\n`,
    `key,flags,value\nleader,0,${base64('web-1')}\nrate,0,100\n`,
  ];
  for (const input of inputs) {
    const { pairs, faults } = await read(input);
    assert.deepEqual(pairs, { rate: '100' });
    assert.match(faults.join('\n'), /^\d: the value may be text, or base64 .*"valueEncoding".*$/);
  }
  await reads(`${consul}\n{"key":"on","value":"true"}`, { rate: '100', on: 'true' });
  await reads('{"key":"a","value":"MTAw"}', { a: 'MTAw' });
  await reads('{"key":"a","version":1,"value":"MTAw"}', { a: 'MTAw' });
});

test('[CLI-8] a fault in JSON that spans lines is named by its line', async () => {
  const record = '{"key":"a",\n"value":"]"}';
  assert.deepEqual((await read(`[\n${record},\n{"key":"b"}\n]`)).faults, ['4: needs a "value"']);
  await reads(`[\n${record},\n]\n\ufeff[{"key":"b","value":2}]`, { a: ']', b: '2' });
  for (const [rest, fault] of [
    [',\n{"key":b}]', /^4: not JSON$/],
    [',\n// more\n]', /^4: not JSON, which has no comments$/],
    [',\n', /^4: not JSON: the array is not closed/],
  ] as const) {
    const { pairs, faults } = await read(`[\n${record}${rest}`);
    assert.deepEqual(pairs, {});
    assert.match(faults.join(), fault);
  }
});

test('[CLI-773] a file of settings is rejected, and never cut at a comma', async () => {
  const files = [
    'BROKERS=kafka-1:9092,kafka-2:9092\nHOSTS=a,b\n',
    '# hosts, ports\nexport DB=Server=db-1;Database=orders\n',
    'HOSTS=a\t# the first\n',
    '[db]\nhosts = a,b\n',
    'hosts: a,b\nports: 1,2\n',
    'app/hosts=a,b\n',
    'hosts[0]=a,b\n',
    'größe=1,5\n',
    'declare -x HOSTS="a,b"\n',
    'app/hosts: a,b\n',
  ];
  for (const text of files) {
    await assert.rejects(read(text), /line \d: import does not read settings such as NAME=value/);
  }
  const { pairs, faults } = await read('a,1\nHOSTS=a,b\n# one, two\n');
  assert.deepEqual(pairs, { a: '1' });
  assert.match(faults.join('\n'), /^2: import does not read settings.*\n3: this may be a comment/);
  await reads('key,value\ncn=admin,1\n', { 'cn=admin': '1' });
  await reads('cn=admin\t1\n', { 'cn=admin': '1' });
  await reads('"cn=admin"\t1\n', { 'cn=admin': '1' });
  await reads('filter,a=1\n', { filter: 'a=1' });
});

test('[CLI-773] without a header, a row that may be a title is rejected', async () => {
  for (const delimiter of ['\t', ',', ';']) {
    const table = (text: string): string => text.replaceAll('|', delimiter);
    for (const title of ['My keys|\n', 'Settings|\n', 'prod|\n|\n', 'Name|Value\n']) {
      const { pairs, faults } = await read(table(`${title}a|1\nb|\n`));
      assert.deepEqual(pairs, { a: '1', b: '' });
      assert.match(faults.join('\n'), /^1: this may be a (?:title|header) or a .*$/);
    }
    await reads(table('config/|\na|1\n'), { 'config/': '', a: '1' });
    const joined = await read(table('key|value\na|1\n\ufeffkey|value\nb|2\n'));
    assert.deepEqual(joined.pairs, { a: '1', b: '2' });
    assert.deepEqual(joined.faults, ['3: this repeats the header line: remove it']);
  }
  await reads('My keys\t\na\t1\n', { 'My keys': '', a: '1' }, { quotes: 'keep' });
});

test('[CLI-8] a line that is no record is named with its cause', async () => {
  const { faults } = await read('```\n# keys\na\t1\nb,2\n');
  assert.match(
    faults.join('\n'),
    /^1: .*Markdown.*\n2: .*not support comments.*\n4: .*header line key,value$/,
  );
  await reads('a, 1\nb, two\n', { a: '1', b: 'two' });
});

test('[CLI-773] a TAB at the end of a line is no silent part of a value', async () => {
  await reads('a\t1\t\r\nb\t\t\r\n\ufeffc\tx\ty\t\t\r\n', { a: '1', b: '', c: 'x\ty' });
  const { pairs, faults } = await read('a\t1\t\nb\t2\n');
  assert.deepEqual(pairs, { b: '2' });
  assert.match(faults.join(), /^1: the value ends with a TAB/);
  await reads('a\t1\t\n', { a: '1\t' }, { quotes: 'keep' });
});
