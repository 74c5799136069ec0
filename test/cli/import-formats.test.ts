/** The encodings and line ends that `import` reads, and the files that are no text. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { read, reads, rejects } from './import-reader.ts';

const MARK = '\ufeff';
const CITY = { 'city/1': 'Málaga', 'city/2': '5 €' };

test('[CLI-170] import reads the encodings and line ends of editors and spreadsheets', async () => {
  for (const end of ['\n', '\r\n', '\r']) {
    const lines = `city/1\tMálaga${end}city/2\t5 €${end}`;
    const utf16 = Buffer.from(lines, 'utf16le');
    await reads(lines, CITY);
    await reads(MARK + lines, CITY);
    await reads(Buffer.from(MARK + lines, 'utf16le'), CITY);
    await reads(Buffer.from(MARK + lines, 'utf16le').swap16(), CITY);
    const unmarked = { 'utf-16le': utf16, 'utf-16be': Buffer.from(utf16).swap16() };
    for (const [encoding, bytes] of Object.entries(unmarked)) {
      await assert.rejects(read(bytes), /UTF-16 without a byte order mark: .*--encoding utf-16le/);
      await reads(bytes, CITY, { encoding });
    }
  }
  await reads(`${MARK}{"key":"a","value":"1"}\r\n{"key":"b","value":"2"}`, { a: '1', b: '2' });
  await reads('a\tone\u2028two\n', { a: 'one\u2028two' });
});

test('[CLI-170] text in another encoding is rejected, or read with --encoding', async () => {
  const windows = Buffer.from('plain\t1\ncity/1\tM\xe1laga\ncity/2\t5 \x80\n', 'latin1');
  await rejects(windows, 2, /not UTF-8: .*--encoding windows-1252/);
  await reads(windows, { plain: '1', ...CITY }, { encoding: 'windows-1252' });
  await reads(Buffer.from([0x61, 9, 0xcc, 10]), { a: 'М' }, { encoding: 'windows-1251' });
  for (const encoding of ['none', 'base64', 'hex']) {
    await assert.rejects(read('a\t1\n', { encoding }), /--encoding takes the name of an enc/);
  }
  const noGbk = Buffer.from([0x61, 9, 0x81, 10]);
  await assert.rejects(read(noGbk, { encoding: 'gb18030' }), /the input is not gb18030/);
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
