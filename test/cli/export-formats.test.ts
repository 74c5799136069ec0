/** What `export` writes, and that `import` reads it back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'csv-parse/sync';
import * as fc from 'fast-check';
import {
  exportHead,
  exportLine,
  type ExportedRecord,
  type ExportFormat,
} from '../../src/cli/export-lines.ts';
import { read, reads } from './import-reader.ts';

function recordOf(key: Uint8Array, value: Uint8Array, ttlMs?: number): ExportedRecord {
  return { key: Buffer.from(key).toString(), keyBytes: key, value, ttlMs };
}

const CHARACTERS = Array.from('"",;\t\r\n {[]=+\'a1\\\ufeff\u2028é');
const WORDS = ['', ' ', 'key', 'value', '"x ""y"""', '"x"', '"a\\""', '[]', 'sep=;', 'My keys'];

const anyContent = fc.oneof(
  fc.uint8Array({ minLength: 1, maxLength: 8 }),
  fc
    .oneof(fc.string({ unit: fc.constantFrom(...CHARACTERS) }), fc.constantFrom(...WORDS))
    .map((text) => new Uint8Array(Buffer.from(text))),
);

function hex(content: Uint8Array | string): string {
  return Buffer.from(content).toString('hex');
}

const anyRecords = fc.uniqueArray(
  fc
    .tuple(
      anyContent.filter((key) => key.length > 0),
      anyContent,
      fc.option(fc.nat(1e6)),
    )
    .map(([key, value, ttlMs]) => recordOf(key, value, ttlMs ?? undefined)),
  { maxLength: 6, selector: ({ keyBytes }) => hex(keyBytes) },
);

/** Checks that the records come back out of what `export` writes. */
async function holds(format: ExportFormat, given: readonly ExportedRecord[]): Promise<void> {
  const written: ExportedRecord[] = [];
  let text = exportHead(format);
  for (const record of given) {
    const line = exportLine(format, record, written.length === 0);
    if (line === undefined) continue;
    written.push(record);
    text += line;
  }
  if (format !== 'tsv') assert.equal(written.length, given.length);
  assert.deepEqual(
    (await read(text)).records.map(({ key, value, ttlMs }) => [hex(key), hex(value), ttlMs]),
    written.map(({ keyBytes, value, ttlMs }) => {
      const left = ttlMs === undefined || format === 'tsv' ? undefined : Math.max(1, ttlMs);
      return [hex(keyBytes), hex(value), left];
    }),
  );
}

test('[CLI-7] import reads back every key and value that export writes', async () => {
  for (const format of ['jsonl', 'csv', 'tsv'] as const) {
    await fc.assert(
      fc.property(anyRecords, (all) => holds(format, all)),
      { numRuns: 300 },
    );
  }
});

test('[CLI-7] exports of 0.8.0 keep their apostrophes, quotes and spaces', async () => {
  const csv = 'key,value,keyEncoding,valueEncoding,ttlMs\r\n" ",,,,\r\na,=1,,,\r\nb,\'=1,,,5\r\n';
  await reads(csv, { ' ': '', a: '=1', b: "'=1" });
  await reads('[db]\t\'=1\nb\t"x, y"\nc\t 1\t2 \n', { '[db]': "'=1", b: '"x, y"', c: ' 1\t2 ' });
});

function csvOf(key: Uint8Array | string, value: Uint8Array | string): string | undefined {
  return exportLine('csv', recordOf(Buffer.from(key), Buffer.from(value)));
}

test('[CLI-175] a CSV export escapes what a spreadsheet would run or convert', () => {
  const formulas = ['=1+1', '+49 30', '-5', '@team', '\uff1d1', "'=1"];
  const converted = ['007', '1.50', '1e5', '123456789012', '1/2', 'mar-1', '$5', '(5)', 'true'];
  for (const text of [...formulas, ...converted]) {
    assert.equal(csvOf(text, text), `'${text},'${text},escaped,escaped,\r\n`);
  }
  for (const text of ['a=b-c', "'tis", 'orders/17', '0', '100', 'truth']) {
    assert.equal(csvOf(text, text), `${text},${text},,,\r\n`);
  }
  assert.equal(csvOf('k ', ' v'), `"'k ",' v,escaped,escaped,\r\n`);
  assert.equal(csvOf('k', ' =1'), "k,' =1,,escaped,\r\n");
  assert.equal(csvOf('k', "x;=1\n'y"), `k,"'x;'=1\n''y",,escaped,\r\n`);
  assert.equal(csvOf('k', Buffer.from([0xfb, 0xff])), "k,'+/8=,,base64,\r\n");
  assert.ok(exportHead('csv').startsWith('\ufeffkey,value'));
});

test('[CLI-175] no cell of a CSV export is a formula, whichever separator splits it', async () => {
  await fc.assert(
    fc.property(anyRecords, (all) => {
      const text = all.map((record) => exportLine('csv', record)).join('');
      const cells = [...parse(text).flat(), ...text.split(/[;\t\r\n]/)];
      for (const cell of cells) assert.doesNotMatch(cell, /^[ "]*[=+\-@]/);
    }),
  );
});

test('[CLI-175] a cell whose apostrophe a spreadsheet has removed keeps its text', async () => {
  await reads("key,value,valueEncoding\na,007,escaped\nb,'007,ESCAPED", { a: '007', b: '007' });
});
