/** `import` drops no column or field in silence. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPlainLine } from '../../src/cli/import/format.ts';
import { read, reads } from './import-reader.ts';

const TTL = '; keys expire only by "ttlMs", in milliseconds, or by --ttl';

async function warningsOf(input: string, pairs: Record<string, string> = { a: '1' }) {
  const warnings: string[] = [];
  await reads(input, pairs, { onWarning: (text) => warnings.push(text) });
  return warnings;
}

test('[CLI-1060] every format names what it leaves out, once, at its first content', async () => {
  for (const [input, line, names] of [
    ['{"key":"a","value":1,"ttl":60}\n'.repeat(2), 1, `"ttl"${TTL}`],
    ['[\n{"key":"a","value":1},\n{"key":"a","value":1,"ttlms":5}]', 3, `"ttlms"${TTL}`],
    ['{"key":"a","value":1,"ttlMs":5,"expiresAt":9,"lock":null}', 1, '"expiresAt"'],
    ['key,value,ttl\na,1,\na,1,60\na,1,60', 3, `"ttl"${TTL}`],
    ['\ufeffKeys;;\r\nKey;TTL (s);Value\r\na;60;1\r\n', 3, `"TTL (s)"${TTL}`],
    ['key\tvalue\tvalue\t\tnote\na\t1\t2\t3\t4', 2, '"column 3", "column 4", "note"'],
    ['key,"owner, team",value,note\na,ada,1,x', 2, '"owner, team", "note"'],
    [',key,value\n0,a,1', 2, '"column 1"'],
    ['[{"key":"a","flags":7,"value":"MQ=="}]', 1, '"flags"'],
    ['[{"Key":"a","Flags":0,"Value":"MQ==","Session":"s"}]', 1, '"Session"'],
    ['{"kvs":[{"key":"YQ==","value":"MQ==","lease":7}]}', 1, `"lease"${TTL}`],
  ] as const) {
    assert.deepEqual(await warningsOf(input), [`line ${line}: the import leaves out ${names}`]);
  }
});

test('[CLI-1060] columns that are read or empty cause no warning', async () => {
  for (const input of [
    'key,value,keyEncoding,valueEncoding,ttlMs,note,\na,MQ==,,base64,5, ,',
    '{"key":"a","value":"1","ttlMs":5}',
    '[{"key":"a","flags":0,"value":"MQ=="}]',
    'a,1,,',
    'a\t1',
  ]) {
    assert.deepEqual(await warningsOf(input), [], input);
  }
});

test('[CLI-1060] the warnings end after a hundred names', async () => {
  const lines = Array.from({ length: 150 }, (_, i) => `{"key":"a","value":1,"f${i}":1}`);
  const warnings = await warningsOf(lines.join('\n'));
  assert.deepEqual(warnings.slice(100), ['further fields that are left out are not listed']);
});

test('[CLI-1060] a header with a TTL, but without key or value, causes a warning', async () => {
  for (const input of [
    'key,ttlMs\na,5',
    '\ufeff"Key";"TTL (s)"\r\na;5',
    'sep=;\nMy keys;\n;\nttlMs;key\n5;a',
    'name\tvalue\texpires_at\na\t1\t5',
    'key, valueEncoding\na, base64',
  ]) {
    const warnings: string[] = [];
    await read(input, { onWarning: (text) => warnings.push(text) });
    assert.match(String(warnings), /line \d is not read as a header: .* columns key and value/);
  }
  await reads('key,ttlMs\na,5', { key: 'ttlMs', a: '5' });
  await reads('key\tttlMs', { key: 'ttlMs' }, { quotes: 'keep' });
  await reads('a\t1\nkey\tttlMs', { a: '1', key: 'ttlMs' });
  assert.equal(isPlainLine('key\tttlMs', true), true);
  assert.equal(isPlainLine('key\tttlMs', false), true);
});

test('[CLI-1060] a possible header, or a third column without one, causes a warning', async () => {
  assert.match(String(await warningsOf('key,owner', { key: 'owner' })), /not read as a header/);
  assert.match(String(await warningsOf('a\t1\t60', { a: '1\t60' })), /line 1 has 3 columns/);
  const below = await warningsOf('a,1\nkey,ttlMs', { a: '1', key: 'ttlMs' });
  assert.match(String(below), /line 2 is not read as a header/);
});

test('[CLI-1060] a point in a ttlMs is a decimal point, and causes one warning', async () => {
  const input = 'key;value;ttlMs\na;1;60.000\na;1;90.000';
  const [warning, ...others] = await warningsOf(input);
  assert.match(warning!, /line 2: the "ttlMs" 60.000 is read as 60 ms/);
  assert.deepEqual(others, []);
  assert.equal((await read(input)).records[0]!.ttlMs, 60);
});

test('[CLI-174] a ttlMs that is no number is rejected', async () => {
  assert.match(String((await read('{"key":"a","value":1,"ttlMs":true}')).faults), /"ttlMs"/);
});
