/** What `import` reads from tables with a header, and from lines of `key TAB value`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read, reads, rejects } from './import-reader.ts';

const DELIMITERS = [',', ';', '\t'];

test('[CLI-171] a table gives the same records however it was saved', async () => {
  const expected = { a: 'x, "y"', b: 'one\ntwo', c: '' };
  const rows = ['a|"x, ""y"""', 'b|"one\ntwo"', 'c|'];
  const tables = [
    ['key|value', ...rows],
    ['\ufeff"Key"|"VALUE"', ...rows, '|', '""|""', ' '],
    ['sep=|', 'key|value', '', ...rows],
    ['My keys|', '|', '# saved, by Ada', 'key|value', ...rows],
    ['key|value|note|', ...rows.map((row) => `${row}||`)],
    ['value|key', ...rows.map((row) => row.split('|').toReversed().join('|'))],
    ['key | value', ...rows.map((row) => row.replace('|', ' | '))],
  ];
  for (const delimiter of DELIMITERS) {
    for (const end of ['\n', '\r\n', '\r']) {
      for (const table of tables) await reads(table.join(end).replaceAll('|', delimiter), expected);
    }
  }
});

test('[CLI-171] a title above the header is named, and a record there is rejected', async () => {
  const notes = await reads('\nMy keys, January\n;\nkey;value\na;1', { a: '1' });
  assert.deepEqual(notes, ['line 2: skipped the title "My keys, January"']);
  for (const input of ['a,1\nkey,value\nb,2', 'a\t1\nkey,value\nb,2', '#a\t1\nkey\tvalue\nb\t2']) {
    await rejects(input, 1, /stands above the header/);
  }
  await rejects(`${'a\t1\n'.repeat(200)}key\tvalue`, 201, /header stands below a record/);
  await rejects('key,value\na,1\n\ufeffkey,value\nb,2', 3, /repeats the header line/);
});

test('[CLI-773] input without a TAB needs a header that names key and value', async () => {
  for (const input of [
    'a,1\nb,2',
    'Flag,Enabled\nbeta,true',
    'key;ttlMs\na;5',
    'HOSTS=a,b\n',
    'hosts: a,b\n',
    '```\na\t1\n```',
  ]) {
    await rejects(input, 1, /no TAB .* header line such as key,value/);
  }
  await rejects('a\t1\n', 1, /no header names the columns key and value/, { format: 'csv' });
});

test('[CLI-171] a line with a TAB is never a header with commas', async () => {
  await reads('columns\tid,key,value\norder\tdate,down,50\n', {
    columns: 'id,key,value',
    order: 'date,down,50',
  });
});

test('[CLI-8] a broken quote is rejected in the line of its row', async () => {
  const head = 'key,value\r\na,"one\r\ntwo"\r\n\r\n';
  await rejects(`${head}motd,"Hello\r\nlimit,20\r\nfooter,"Bye"\r\n`, 5, /a quote is not closed/);
  await rejects(`${head}motd,"Hello\r\nlimit,20\r\n`, 5, /a quote is not closed/);
  await rejects(`${head}motd,Hello"\r\n`, 5, /a quote stands within a cell/);
  await rejects('"a\t1\n', 1, /a quote is not closed/, { quotes: 'remove' });
});

test('[CLI-8] a row that is no record is rejected', async () => {
  await rejects('key,value\nb,2\na,1,2', 3, /cell 3 has no heading: .*quotes around a value/);
  await rejects('key,value\nb,2\n,3', 3, /the key is empty/);
  await rejects('key,value\nb,2\nc', 3, /the record has no "value"/);
  await rejects('b\t2\n\t3', 2, /the key is empty/);
  await rejects('b\t2\r\n\r\n# keys', 3, /no TAB/);
});

test('[CLI-171] spaces that may be padding need quotes', async () => {
  await rejects('key,value\na ,1', 2, /the key begins or ends with a space/);
  await rejects('key,value\n a,1', 2, /the key begins or ends with a space/);
  await rejects('key,value\na, 1', 2, /the value begins with a space/);
  await reads('key,value\n" a"," ""1"""\nb,2 ', { ' a': ' "1"', b: '2 ' });
  await reads("key,value,keyEncoding\n'a ,1,escaped", { 'a ': '1' });
});

test('[CLI-1060] an unknown column with content is rejected', async () => {
  for (const [input, cause] of [
    ['key,value,ttl\nb,2,\na,1,60', /unknown column "ttl" would be lost: .*"ttlMs"/],
    ['Key;TTL ms;Value\nb;;2\na;60;1', /unknown column "TTL ms"/],
    ['key\tvalue\tvalue\nb\t2\t\na\t1\t2', /unknown column "value"/],
    ['key,"owner, team",value\nb, ,2\na,ada,1', /unknown column "owner, team"/],
    [',key,value\n,b,2\n0,a,1', /cell 1 has no heading/],
  ] as const) {
    await rejects(input, 3, cause);
  }
});

test('[CLI-1060] a ttlMs in a table has only digits', async () => {
  for (const ttl of ['60.000', '60,000', '60 000', '6E+04', '15m', '0x10', '0', '-1']) {
    await rejects(`key;value;ttlMs\na;1;${ttl}`, 2, /the "ttlMs" is .*with digits only/);
  }
  const { records } = await read('key;value;TTLMS\na;1;60000\nb;2;');
  assert.deepEqual(
    records.map(({ ttlMs }) => ttlMs),
    [60_000, undefined],
  );
});

test('[CLI-773] in lines without a header, all text belongs to the record', async () => {
  const pairs = { 'config/': '', 'cn=admin': '"text"', b: '{"x":"y"}', c: 'x\ty', d: '""' };
  const lines = Object.entries(pairs).map((pair) => pair.join('\t'));
  assert.deepEqual(await reads(lines.join('\n\t\n\ufeff'), pairs), []);
  await reads('a\t"one\nb\ttwo"\n', { a: '"one', b: 'two"' });
  await reads('key\tttlMs\nMy keys\t\n', { key: 'ttlMs', 'My keys': '' });
  const notes = await reads('a\t"x, y"\nb\t"y, z"', { a: '"x, y"', b: '"y, z"' });
  assert.match(String(notes), /^line 1: quotes belong to the value; [^:]* --quotes remove$/);
});

test('[CLI-773] lines that a spreadsheet may have changed are rejected', async () => {
  for (const [line, cause] of [
    ['"a"\t1', /may have added these quotes/],
    ['a\t"x ""y"""', /may have added these quotes/],
    ['a\t1\t', /ends with a TAB/],
    ['My keys\t', /may be a title/],
    ['Settings\t', /may be a title/],
  ] as const) {
    await rejects(`${line}\nb\t2`, 1, new RegExp(`${cause.source}.*header line.*--quotes keep`));
    const tab = line.indexOf('\t');
    await reads(line, { [line.slice(0, tab)]: line.slice(tab + 1) }, { quotes: 'keep' });
  }
  await rejects('a\t1\n{"key":"b",\t"value":2}', 2, /may be JSON/);
  await reads('key\tvalue', { key: 'value' }, { quotes: 'keep' });
  await reads('"a"\t"x ""y"""\t\nb\t"1\n2"', { a: 'x "y"', b: '1\n2' }, { quotes: 'remove' });
});

test('[CLI-8] reading reports its progress', async () => {
  const counts: number[] = [];
  const rows = Array.from({ length: 2500 }, (_, i) => `k${i},1\n`).join('');
  await read(`key,value\n${rows}`, { onProgress: (count) => counts.push(count) });
  assert.deepEqual(counts, [1024, 2048]);
});
