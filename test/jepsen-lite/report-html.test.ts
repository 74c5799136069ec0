/** A report is one file that needs no other, and shows any record correctly. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { overTcp } from '../../jepsen-lite/faults/over-tcp.ts';
import { decodePage, type EncodedPage } from '../../jepsen-lite/report/encoding.ts';
import { reportHtml, writeReport } from '../../jepsen-lite/report/report.ts';
import type { RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import {
  REAL_SITUATIONS,
  SITUATIONS,
  SITUATIONS_OF_FAULTS,
  Sometimes,
} from '../../jepsen-lite/simulation/sometimes.ts';
import { sampleRecord } from './support/sample-record.ts';

const NASTY = '</script><script>alert(1)</script><!-- "\' & \u2028 ünï😀 \\ __proto__';

function embedded(html: string): EncodedPage {
  const found = /<script type="application\/json" id="run">([\s\S]*?)<\/script>/.exec(html);
  return JSON.parse(found![1]!) as EncodedPage;
}

/** The text that a reader sees, approximately. */
function textOf(html: string): string {
  return html
    .replace(/<(script|style)[\s\S]*?<\/\1>/g, '')
    .replace(/<[^>]*>/g, ' ')
    .replace(/&quot;/g, '"')
    .replace(/&#39;/g, "'")
    .replace(/&lt;/g, '<')
    .replace(/&gt;/g, '>')
    .replace(/&amp;/g, '&')
    .replace(/\s+/g, ' ');
}

const small = { operations: 300, durationMs: 6000 };
const passed = reportHtml(sampleRecord(small));
const failedRecord = sampleRecord({ ...small, fails: true });
const failed = reportHtml(failedRecord);

test('the data in a report is the record, field for field', () => {
  assert.deepEqual(decodePage(embedded(failed)).record, JSON.parse(JSON.stringify(failedRecord)));
});

test('ten thousand operations fit into 1.5 MB', () => {
  const record = sampleRecord({ operations: 12_000 });
  assert.ok(record.history.length > 10_000, String(record.history.length));
  const html = reportHtml(record);
  assert.ok(html.length < 1.5e6, String(html.length));
});

test('a report refers to no other file, and may load nothing', () => {
  assert.doesNotMatch(failed, /https?:|<link|<iframe|@import|\burl\(|\bsrc=|\bfetch\(/);
  assert.match(failed, /Content-Security-Policy" content="default-src &#39;none&#39;/);
});

test('a failure says its contradiction in one sentence, and the command that replays it', () => {
  const text = textOf(failed);
  assert.match(text, /Violation/);
  assert.ok(text.includes(failedRecord.violation!.message));
  assert.ok(text.includes('npx jepsen-lite replay --seed 7 --workload register'));
  assert.match(text, /The contradiction/);
});

test('the report of a passed run lists its faults, and what was not tested', () => {
  const text = textOf(passed);
  assert.match(text, /Passed/);
  assert.match(text, /as if there were one copy of it: held under \d+ faults?\./);
  assert.match(text, /What was not tested/);
  assert.match(text, /Situations that never occurred 1 figure 8 shape /);
  assert.match(text, /Faults that never acted .*power loss of all/);
});

test('a run that could not be checked is unknown, with the reason', () => {
  const verdict = { type: 'unknown', why: 'k1: no order was found in time' } as const;
  const record = { ...sampleRecord(small), results: [{ checker: 'c', promise: 'p', verdict }] };
  const text = textOf(reportHtml(record));
  assert.match(text, /Unknown c: k1: no order was found in time\./);
  assert.match(text, /c gave no verdict: k1: no order was found in time /);
});

test('no text of a run can become markup or script', () => {
  const base = failedRecord;
  const operation = { ...base.history[0]!, key: NASTY, value: { [NASTY]: NASTY }, node: NASTY };
  const record: RunRecord = {
    ...base,
    history: [operation, ...base.history.slice(1)],
    workload: { name: NASTY, promise: NASTY },
    configuration: { [NASTY]: NASTY },
    replay: NASTY,
    faults: base.faults.map((fault) => ({ ...fault, targets: [NASTY], note: NASTY })),
    messages: { ...base.messages, choice: NASTY },
    sometimes: { [NASTY]: 0 },
    results: [
      { checker: NASTY, promise: NASTY, verdict: { type: 'unknown', why: NASTY } },
      ...base.results,
    ],
    violation: { ...base.violation!, check: NASTY, message: NASTY, operations: [0] },
    notTested: [NASTY],
    traceHash: NASTY,
  };
  const html = reportHtml(record);
  assert.equal(html.match(/<script/g)!.length, 2);
  assert.equal(html.match(/<\/script/g)!.length, 2);
  assert.doesNotMatch(html, /<!--/);
  assert.deepEqual(decodePage(embedded(html)).record, JSON.parse(JSON.stringify(record)));
  assert.equal(textOf(html).split(NASTY.replace(/\s+/g, ' ')).length > 12, true);
});

test('an empty record makes a report that says it proves nothing', () => {
  const record: RunRecord = {
    ...sampleRecord(small),
    phases: [],
    faults: [],
    history: [],
    nodes: [],
    messages: { sent: 0, kept: [], choice: 'none' },
    results: [],
    sometimes: {},
    durationMs: 0,
    wallMs: 0,
  };
  const text = textOf(reportHtml(record));
  assert.match(text, /Not checked 2 no checker looked at the history no client made a call /);
});

test('writing a report puts it into one file', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'report-'));
  try {
    const path = join(directory, 'run.html');
    await writeReport(failedRecord, path);
    assert.equal(await readFile(path, 'utf8'), failed);
  } finally {
    await rm(directory, { recursive: true });
  }
});

test('a fault that was not carried out does not count', () => {
  const base = sampleRecord(small);
  const [one] = base.faults;
  const missed = { ...one!, targets: [], note: 'not carried out: there is no leader' };
  const text = textOf(reportHtml({ ...base, faults: [missed] }));
  assert.match(text, /Tested nothing No fault acted: there is no leader \(1\)\./);
  assert.doesNotMatch(text, /Passed|held under/);
  assert.match(text, /Faults that never acted .*clocks that run fast or slow/);
  assert.match(text, /without effect: there is no leader/);
});

test('[KIT-307] a kill of real processes is not called a power loss', () => {
  const fault = { type: 'powerLoss', atMs: 0, forMs: 9, isKill: true } as const;
  const faults = [{ fault, targets: ['n1'], fromMs: 0, toMs: 9 }];
  const text = textOf(reportHtml({ ...sampleRecord(small), harness: 'real', faults }));
  assert.match(text, /all are killed/);
  assert.match(text, /kills of all nodes/);
  assert.doesNotMatch(text, /lose power|power loss of all/);
});

test('[KIT-307] a fault is called by what it did to sockets', () => {
  const weather = { type: 'weather', atMs: 0, forMs: 9, loss: 0.1, duplicate: 0.2 } as const;
  const fault = overTcp({ ...weather, delayMs: 5, corrupt: 0 });
  const happened = { fault, targets: ['n1', 'n2'], fromMs: 0, toMs: 9 };
  const text = textOf(reportHtml({ ...sampleRecord(small), faults: [happened] }));
  assert.match(text, /bad network n1 n2 10 % break the connection, up to 5 ms late/);
  assert.doesNotMatch(text, /twice|% lost/);
});

test('[KIT-307] a violation without operations has no empty list of them', () => {
  const violation = { ...failedRecord.violation!, message: 'replicas differ', operations: [] };
  const html = reportHtml({ ...failedRecord, violation });
  assert.match(textOf(html), /Where it was found Found by /);
  assert.doesNotMatch(html, /<ol>\s*<\/ol>/);
  assert.match(failed, /<ol>\s*<li>/);
});

test('[KIT-307] nodes that joined later are marked, and no empty table is shown', () => {
  const base = sampleRecord(small);
  const text = textOf(reportHtml({ ...base, configuration: { nodes: 3 }, results: [] }));
  assert.match(text, / Nodes 3 2 more joined, \d+ terms? /);
  assert.doesNotMatch(text, /checker promise verdict/);
});

test('[KIT-307] a run on real processes names no situation that it cannot have', () => {
  const folder = 'jepsen-lite/real';
  const files = readdirSync(folder).filter((name) => name.endsWith('.ts'));
  const code = files.map((name) => readFileSync(join(folder, name), 'utf8')).join('\n');
  const ofFaults: readonly string[] = Object.values(SITUATIONS_OF_FAULTS);
  const isNoted = (name: string): boolean => code.includes(`'${name}'`) || ofFaults.includes(name);
  const noted = Object.keys(SITUATIONS).filter(isNoted);
  assert.deepEqual([...REAL_SITUATIONS].toSorted(), noted.toSorted());
  assert.deepEqual(Object.keys(new Sometimes(REAL_SITUATIONS).counts()), [...REAL_SITUATIONS]);
});
