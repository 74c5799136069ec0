/** What `import` reads from JSON: its own records, and those of Consul and etcd. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read, reads, rejects } from './import-reader.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** The same objects as an array in one line and in many, as lines, and as `jq` prints them. */
function layouts(...objects: readonly string[]): readonly string[] {
  const spread = objects.map((one) => one.replace('{', '{\n  ').replaceAll(',"', ',\n  "'));
  const arrays = [`[${objects.join(',')}]`, `[\n${spread.join(',\n')}\n]\n`];
  return [...arrays, objects.join('\r\n'), spread.join('\n')];
}

const PAIRS = { rate: '100', leader: 'web-1' };
const [RATE, LEADER] = [base64('100'), base64('web-1')];
const KVS = Object.entries(PAIRS).map(([key, value]) =>
  JSON.stringify({ key: base64(key), mod_revision: '2', value: base64(value), lease: '0' }),
);

test('[CLI-772] a record of Consul is recognised whatever its flags are', async () => {
  for (const flags of ['3304740253564472344', '"3304740253564472344"', '"0"', '3.3e18', 'null']) {
    const exported = layouts(
      `{"key":"rate","flags":0,"value":"${RATE}"}`,
      `{"key":"leader","flags":${flags},"value":"${LEADER}"}`,
    );
    const fromApi = layouts(
      `{"Key":"leader","Flags":${flags},"Value":"${LEADER}","Session":"s"}`,
      `{"LockIndex":0,"Key":"rate","Value":"${RATE}"}`,
    );
    for (const input of [...exported, ...fromApi]) {
      const notes = await reads(input, PAIRS);
      assert.match(String(notes), /^"?3/.test(flags) ? /flags of Consul are left out$/ : /^$/);
    }
  }
  await reads('[{"Key":"config/","Flags":0,"Value":null,"CreateIndex":8}]', { 'config/': '' });
});

test('[CLI-772] a record of etcd is recognised with and without its response', async () => {
  const responses = KVS.map((one) => `{"count":1,"kvs":[${one}],"header":{"revision":4}}`);
  const empty = '{"header":{"revision":4}}';
  for (const input of [...layouts(...KVS), ...layouts(empty, ...responses)]) {
    await reads(input, PAIRS);
  }
  await reads('{"kvs":[{"key":"YQ==","create_revision":3}]}', { a: '' });
  await rejects('{"kvs":[{"value":"YQ=="}]}', 1, /no "key"/);
});

test('[CLI-772] the last page of a response of etcd must be there', async () => {
  const first = `{"kvs":[${KVS[0]}],"more":true}\n`;
  await rejects(first, 1, /"more":true, so keys are missing/);
  await reads(`${first}{"kvs":[${KVS[1]}]}`, PAIRS);
});

test('[CLI-1060] a key with a lease of etcd needs --ttl', async () => {
  const input = '{"kvs":[{"key":"YQ==","value":"MQ==","lease":7587869}]}';
  await rejects(input, 1, /lease of etcd, and would never expire: .*--ttl/);
  assert.equal((await read(input, { ttlMs: 5000 })).records[0]?.ttlMs, 5000);
});

test('[CLI-772] records of several stores in one input are rejected', async () => {
  const consul = `{"key":"rate","flags":0,"value":"${RATE}"}`;
  const plain = `{"key":"leader","value":"${LEADER}"}`;
  for (const input of [`[${plain},\n${consul}]`, `${consul}\n${plain}`, `${consul}\n${KVS[1]}`]) {
    await rejects(input, 2, /only some records look like those of Consul or etcd.*--format/);
  }
  await reads(`${consul}\n${plain}`, PAIRS, { format: 'consul' });
});

test('[CLI-772] --format says whether values are base64', async () => {
  await reads('{"key":"a","value":"MTAw"}', { a: 'MTAw' });
  await reads('{"key":"a","value":"MTAw"}', { a: '100' }, { format: 'consul' });
  await reads('{"key":"YQ==","value":"MTAw","modRevision":"2"}', { a: '100' }, { format: 'etcd' });
  for (const format of ['json', 'jsonl'] as const) {
    await reads('{"key":"a","value":"true","flags":0}', { a: 'true' }, { format });
  }
  await rejects('{"key":"a","value":"hi, you","flags":1}', 1, /Consul .*base64: .*--format json/);
  await reads('{"key":"a","value":"hi, you","flags":1,"valueEncoding":""}', { a: 'hi, you' });
});

test('[CLI-1060] an unknown field with content is rejected', async () => {
  for (const [record, name] of [
    ['{"key":"a","value":1,"ttl":60}', 'ttl'],
    ['{"key":"a","value":1,"ttlms":5}', 'ttlms'],
    ['{"key":"a","value":1,"expiresAt":9}', 'expiresAt'],
    ['{"key":"YQ==","modRevision":"2","value":"MQ=="}', 'modRevision'],
    ['{"key":"a","flags":0,"value":"MQ==","ttl":60}', 'ttl'],
    ['{"kvs":[{"key":"YQ==","value":"MQ==","ttl":60}]}', 'ttl'],
  ] as const) {
    await rejects(`[\n${record}]`, 2, new RegExp(`unknown field "${name}" would be lost.*ttlMs`));
  }
  await reads('{"key":"a","value":1,"ttl":null,"note":""}', { a: '1' });
});

test('[CLI-8] a fault in JSON is named by its line', async () => {
  const record = '{"key":"a",\n"value":"]"}';
  await reads(`[\n${record},\n]\n\ufeff[{"key":"b","value":2}]`, { a: ']', b: '2' });
  for (const [rest, cause] of [
    ['{"key":"b"}\n]', /the record has no "value"/],
    ['{"key":7,"value":1}]', /the "key" must be a string/],
    ['{"key":"b","value":"\\ud800"}]', /surrogate/],
    ['{"key":"b","value":"!","valueEncoding":"base64"}]', /is not base64/],
    ['{"key":"b","value":"61","valueEncoding":"hex"}]', /"valueEncoding" must be/],
    ['{"key":"b","value":1,"ttlMs":true}]', /the "ttlMs" is true/],
    ['{"key":"b","value":1,"ttlMs":0}]', /the "ttlMs" is 0/],
    ['{"key":b}]', /not JSON/],
    ['// more\n]', /not JSON/],
    ['', /the array is not closed/],
  ] as const) {
    await rejects(`[\n${record},\n${rest}`, 4, cause);
  }
  await rejects('{"header":{"revision":4},"kvs":[{"key":"YQ=="', 1, /not JSON/);
  await rejects('{"key":"a","value":1}\nb\t2\n', 2, /not JSON/);
});

test('[CLI-171] JSON is never read as a table or as lines', async () => {
  for (const input of ['["a","1"]\n["b","2"]', '[["a","1"],\n ["b","2"]]', '["a",\t"1"]']) {
    await rejects(input, 1, /not a JSON object/);
  }
  await reads('{"key":"a",\t"value":1}', { a: '1' });
  await reads('["users",1]\tada\n', { '["users",1]': 'ada' });
  await reads('[{a}]\t1\n', { '[{a}]': '1' }, { format: 'tsv' });
  await rejects('[Draft]\nkey,value\na,1', 1, /not JSON: .*--format csv/);
  await reads('[Draft]\nkey,value\na,1', { a: '1' }, { format: 'csv' });
});

test('[CLI-172] import keeps every digit of a number in JSON', async () => {
  const values = ['12345678901234567890', '[-0.12345678901234567891,"1"]', '1e400', '1.50', '5'];
  for (const value of values) await reads(`{"key":"a","value":${value}}`, { a: value });
  await reads('{"key":"a","value":{ "big": 9007199254740993, "text": "9007199254740993" }}', {
    a: '{"big":9007199254740993,"text":"9007199254740993"}',
  });
  await rejects('{"key":"a","value":1-90071992547409931}', 1, /not JSON/);
});

test('[CLI-7] import reads a JSON value of many megabytes', async () => {
  const value = 'x'.repeat(7 * 2 ** 20);
  const kvs = [{ key: base64('large'), create_revision: 2, value: base64(value) }];
  const { records } = await read(JSON.stringify({ kvs }));
  assert.deepEqual(
    records.map((one) => one.value.length),
    [value.length],
  );
});
