/** What `import` reads out of files as people save them, and `export` writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { exportHead, exportLine, type ExportFormat } from '../../src/cli/export-lines.ts';
import type { RegistryRecord } from '../../src/client/index.ts';
import { read, reads } from './import-reader.ts';

const MARK = '\ufeff';
const CITY = { 'city/1': 'Málaga', 'city/2': '5 €' };

const base64 = (text: string): string => Buffer.from(text).toString('base64');

test('[CLI-7] import reads a JSON value of many megabytes', async () => {
  const value = 'x'.repeat(7 * 2 ** 20);
  const kvs = [{ key: base64('large'), create_revision: 2, value: base64(value) }];
  const text = `{"header":{"cluster_id":14841639068965178418},"kvs":${JSON.stringify(kvs)}}`;
  const { records, faults } = await read(text, {}, 2 ** 20);
  assert.deepEqual([faults, records.map((one) => one.value.length)], [[], [value.length]]);
});

test('[CLI-7] import reads what Consul and etcd export', async () => {
  const rate = { key: 'config/rate', flags: 0, value: base64('100') };
  const empty = { key: 'config/', flags: 42, value: '' };
  const pairs = { 'config/rate': '100', 'config/': '' };
  await reads(JSON.stringify([rate, empty], undefined, '\t'), pairs);
  const response = [
    { LockIndex: 0, Key: 'config/rate', Flags: 0, Value: base64('100'), CreateIndex: 7 },
    { LockIndex: 0, Key: 'config/', Flags: 0, Value: null, CreateIndex: 8 },
  ];
  await reads(JSON.stringify(response), pairs);
  const header = { cluster_id: 1, member_id: 2, revision: 4, raft_term: 2 };
  const kvs = [
    { key: base64('config/rate'), create_revision: 2, value: base64('100') },
    { key: base64('config/'), create_revision: 3 },
  ];
  const { records } = await read(JSON.stringify({ header, kvs, count: 2 }));
  const texts = records.map(({ key, value }) =>
    [key, value].map((one) => Buffer.from(one).toString()),
  );
  assert.deepEqual(Object.fromEntries(texts), pairs);
});

test('[CLI-8] a record that may be text or of Consul is rejected, with a remedy', async () => {
  const [record] = [{ key: 'a', value: 'hi, you', flags: 1 }];
  const { faults } = await read(JSON.stringify(record));
  assert.match(faults.join(), /^1: .*Consul.* add "valueEncoding":""$/);
  await reads(JSON.stringify({ ...record, valueEncoding: '' }), { a: 'hi, you' });
  await reads(JSON.stringify({ ...record, value: 'test', owner: 'me' }), { a: 'test' });
  const { faults: cut } = await read('{"header":{"revision":4},"kvs":[{"key":"YQ=="');
  assert.deepEqual(cut, ['1: not JSON']);
});

test('[CLI-170] import reads the encodings and line ends of editors and spreadsheets', async () => {
  for (const end of ['\n', '\r\n', '\r']) {
    const lines = `city/1\tMálaga${end}city/2\t5 €${end}`;
    const utf16 = Buffer.from(lines, 'utf16le');
    await reads(lines, CITY);
    await reads(MARK + lines, CITY);
    await reads(Buffer.from(MARK + lines, 'utf16le'), CITY);
    await reads(Buffer.from(MARK + lines, 'utf16le').swap16(), CITY);
    await reads(utf16, CITY);
    await reads(Buffer.from(utf16).swap16(), CITY);
  }
  await reads(`${MARK}{"key":"a","value":"1"}\r\n{"key":"b","value":"2"}`, { a: '1', b: '2' });
  await reads('a\tone\u2028two\n', { a: 'one\u2028two' });
});

test('[CLI-170] text in another encoding is rejected, or read with --encoding', async () => {
  const windows = Buffer.from('plain\t1\ncity/1\tM\xe1laga\ncity/2\t5 \x80\n', 'latin1');
  const { pairs, faults } = await read(windows);
  assert.deepEqual(pairs, { plain: '1' });
  assert.match(faults.join('\n'), /^2: not UTF-8: .*--encoding windows-1252\n3: not UTF-8/);
  await reads(windows, { plain: '1', ...CITY }, { encoding: 'windows-1252' });
  await reads(Buffer.from([0x61, 9, 0xcc, 10]), { a: 'М' }, { encoding: 'windows-1251' });
  await assert.rejects(read('a\t1\n', { encoding: 'none' }), /--encoding takes the name of an enc/);
  const noGbk = Buffer.from([0x61, 9, 0x81, 10]);
  await assert.rejects(read(noGbk, { encoding: 'gb18030' }), /the input is not gb18030/);
});

test('[CLI-171] import reads tables with a header, and what stands around them', async () => {
  const expected = { a: 'x, "y"', b: 'one\ntwo', c: '' };
  for (const delimiter of [',', ';', '\t']) {
    const table = (...rows: readonly (readonly string[])[]): string =>
      rows.map((row) => row.join(delimiter)).join('\r\n');
    const rows = [
      ['a', '"x, ""y"""'],
      ['b', '"one\ntwo"'],
      ['c', ''],
    ] as const;
    await reads(table(['key', 'value'], ...rows), expected);
    await reads(table(['"Key"', '"VALUE"'], ...rows, ['', '']), expected);
    await reads(table(['My keys', ''], ['', ''], ['key', 'value'], ...rows), expected);
    const turned = rows.map(([key, value]) => [value, 'a note', key]);
    await reads(table(['value', 'note', 'key'], ...turned), expected);
  }
  await reads('key, value\na, 1\nb, "x, y"\n', { a: '1', b: 'x, y' });
  await reads('sep=;\na;1\n', { a: '1' });
  await reads('a,1\nb,"x, y"\n', { a: '1', b: 'x, y' });
  await assert.rejects(read('a;1,5\nb;2,5\n'), /add the header line "key,value" or "key;value"/);
  const { pairs, faults } = await read('key,value\na,1,2\n,3\nb,2\nc\nd,"open\ne,5\n');
  assert.deepEqual(pairs, { b: '2' });
  assert.deepEqual(faults, [
    '2: 3 cells in a table of 2 columns: quote values that contain the separator',
    '3: the key is empty',
    '5: no value after the key: add one, or remove the line',
    '6: a quote is not closed, so no row from here on was imported: close it',
  ]);
});

test('[CLI-171] without a header, quotes that may belong to a value are kept', async () => {
  await reads('a\t"text"\nb\t{"x":"y"}\n', { a: '"text"', b: '{"x":"y"}' });
  await reads('a\t"x ""y"""\nb\t"x, y"\n', { a: 'x "y"', b: 'x, y' });
  await reads('"a"\t"1"\n', { a: '1' });
  await reads('a\t"one\r\ntwo"\r\nb\t2\r\n', { a: 'one\r\ntwo', b: '2' });
  await reads('a\t"one\nb\ttwo"\n', { a: '"one', b: 'two"' });
  await reads('a\t"x ""y"""\n', { a: '"x ""y"""' }, { quotes: 'keep' });
  const doubts: string[] = [];
  const doubtful = 'b\tplain\na\t"x, y"\n';
  const onDoubt = (text: string): void => void doubts.push(text);
  await reads(doubtful, { a: '"x, y"', b: 'plain' }, { onWarning: onDoubt });
  assert.match(doubts.join(), /^line 2: quotes are kept .* --quotes remove$/);
  await reads(doubtful, { a: 'x, y', b: 'plain' }, { quotes: 'remove' });
});

function lineOf(value: string): string {
  return `{"key":"a","value":${value}}`;
}

test('[CLI-172] import keeps every digit of a number in JSON', async () => {
  const values = [
    '12345678901234567890',
    '[-0.12345678901234567891,"number:1"]',
    '1e400',
    '1e-400',
    '5',
  ];
  for (const value of values) await reads(lineOf(value), { a: value });
  await reads(lineOf('{ "big": 9007199254740993, "text": "9007199254740993" }'), {
    a: '{"big":9007199254740993,"text":"9007199254740993"}',
  });
  await reads(`[${lineOf('9007199254740993')},\n ${lineOf('"x"').replace('"a"', '"b"')}]\n`, {
    a: '9007199254740993',
    b: 'x',
  });
  assert.deepEqual((await read(lineOf('1-90071992547409931'))).faults, ['1: not JSON']);
});

function recordOf(key: Uint8Array, value: Uint8Array, ttlMs?: number): RegistryRecord {
  const record = { key: Buffer.from(key).toString(), keyBytes: key, value, ttlMs };
  return record as unknown as RegistryRecord;
}

const anyContent = fc.oneof(
  fc.uint8Array({ minLength: 1, maxLength: 8 }),
  fc
    .string({
      unit: fc.constantFrom(...Array.from('"",;\t\r\n {[=a1\\\ufeff\u2028é')),
      minLength: 1,
    })
    .map((text) => new Uint8Array(Buffer.from(text))),
  fc
    .constantFrom(
      '',
      'key',
      'value',
      '"x ""y"""',
      '"x"',
      '"a\\""',
      '[]',
      'sep=;',
      'Name',
      'My keys',
    )
    .map((text) => new Uint8Array(Buffer.from(text))),
);

const anyKey = anyContent.filter((key) => key.length > 0);

function hex(content: Uint8Array | string): string {
  return Buffer.from(content).toString('hex');
}

/** Checks that the records come back out of what `export` writes. */
async function holds(
  format: ExportFormat,
  all: readonly (readonly [Uint8Array, Uint8Array, number | null])[],
): Promise<void> {
  const given = all.map(([key, value, ttl]) => recordOf(key, value, ttl ?? undefined));
  const written = given.filter((record) => exportLine(format, record) !== undefined);
  if (format !== 'tsv') assert.equal(written.length, given.length);
  const text = written.map((record) => exportLine(format, record)).join('');
  const back = await read(exportHead(format) + text);
  assert.deepEqual(back.faults, []);
  assert.deepEqual(
    back.records.map(({ key, value, ttlMs }) => [hex(key), hex(value), ttlMs]),
    written.map(({ keyBytes, value, ttlMs }) => {
      const left = ttlMs === undefined || format === 'tsv' ? undefined : Math.max(1, ttlMs);
      return [hex(keyBytes), hex(value), left];
    }),
  );
}

test('[CLI-7] import reads back every key and value that export writes', async () => {
  const records = fc.array(fc.tuple(anyKey, anyContent, fc.option(fc.nat(1e6))), {
    maxLength: 6,
  });
  for (const format of ['jsonl', 'csv', 'tsv'] as const) {
    await fc.assert(
      fc.asyncProperty(records, (all) => holds(format, all)),
      { numRuns: 100 },
    );
  }
});

/** The cell that holds the value. */
function cells(value: string): string {
  const line = exportLine('spreadsheet', recordOf(Buffer.from('k'), Buffer.from(value))) ?? '';
  return line.slice(2, -',,,\r\n'.length);
}

test('[CLI-175] in an export for spreadsheets no cell becomes a formula', () => {
  for (const start of ['=', '+', '-', '@', ' =', '\uff1d']) {
    assert.equal(cells(`${start}1+1`), `${start === ' =' ? "' =" : `'${start}`}1+1`);
  }
  assert.equal(cells('\t=1'), `"'\t'=1"`);
  assert.equal(cells('x;=1'), `"x;'=1"`, 'where a semicolon ends a cell');
  assert.equal(cells('x\n@y'), `"x\n'@y"`);
  assert.equal(cells('a=b-c'), 'a=b-c');
  assert.ok(exportHead('spreadsheet').startsWith(`${MARK}key,value`));
});

test('[CLI-501] files that are no text are rejected as a whole, with a remedy', async () => {
  const lines = 'a\tb\n'.repeat(20);
  const cases: readonly (readonly [Uint8Array, RegExp])[] = [
    [gzipSync(lines), /compressed.*gunzip -c/],
    [Buffer.from(`PK\x03\x04${lines}`), /workbook.*save a workbook as CSV/],
    [Buffer.from(`HFBACKUP${lines}`), /backup.*snapshot restore/],
    [
      Buffer.from(`${'\0'.repeat(16)}\xed\xda\x0c\xed${lines}`, 'latin1'),
      /of etcd.*snapshot restore/,
    ],
  ];
  for (const [input, expected] of cases) {
    await assert.rejects(read(input), expected);
    await assert.rejects(read(input, { encoding: 'windows-1252' }), expected);
  }
  await reads('PK\tb\n', { PK: 'b' });
});
