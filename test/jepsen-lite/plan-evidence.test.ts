/** What `jepsen-lite run` saves of a violation, and how it reports faults that had no effect. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { ProgramLog } from '../../jepsen-lite/plan/program-log.ts';
import { lacks } from '../support/tools.ts';
import { directory, FETCH, planFile, START } from './support/plan-files.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const COMPILES = { skip: lacks('a C compiler for Linux') };
const FAST = ['--time', '1600ms', '--every', '400ms', '--ready', '60s'];

/** A plan for a server that counts, and runs `fifth` at its fifth request. */
function counting(name: string, fifth: string): string {
  const server = join(directory, `${name}.mjs`);
  writeFileSync(
    server,
    `import { createServer } from 'node:http';
    import { writeFileSync } from 'node:fs';
    let calls = 0;
    writeFileSync(process.env.DATA + '/begun', 'yes');
    createServer((request, response) => {
      if (++calls === 5) { ${fifth} }
      response.end(String(calls));
    }).listen(Number(process.env.PORT), '127.0.0.1');`,
  );
  return planFile({
    start: `() => ${JSON.stringify([process.execPath, server])}`,
    client: `({ port }) => ({ next: async () => (await fetch('http://127.0.0.1:' + port)).ok })`,
    workload: `async (c) => { while (!c.stopped()) { await c.call('next'); await c.pause(10); } }`,
    check: '() => undefined',
  });
}

describe('the evidence of a run', { concurrency: 2 }, () => {
  test('[PLAN-12] the exception that ended a program is shown, and files are kept', async () => {
    const [save, report] = [join(directory, 'kept'), join(directory, 'died.html')];
    const plan = counting('throws', `throw new TypeError('the reason ' + calls);`);
    const flags = ['--faults', 'pause', '--time', '20s', '--save', save, '--report', report];
    const { code, stdout } = await runJepsenLite('run', plan, '--ready', '60s', ...flags);
    assert.equal(code, 1, stdout);
    assert.match(stdout, /^seed 1, .*\(exit code 1\); n1 printed last: TypeError: the reason 5\n/);
    assert.match(stdout, /^ +at .*throws\.mjs:\d+/m);
    assert.match(readFileSync(report, 'utf8'), /throws\.mjs:\d+/);
    const [, kept = ''] = /Logs and data are kept in (.*)/.exec(stdout) ?? [];
    assert.ok(kept.startsWith(save), stdout);
    assert.equal(readFileSync(join(kept, 'n1', 'begun'), 'utf8'), 'yes');
    const log = readFileSync(join(kept, 'n1.log'), 'utf8');
    assert.match(
      log,
      /jepsen-lite: started\n[^]*the reason 5\n[^]*ended by itself \(exit code 1\)/,
    );
    assert.equal(log.match(/started/g)?.length, 1, 'no restart has changed the data');
  });

  test('[PLAN-12] a signal is named, and a disk fault without effect excuses no end', async () => {
    const kill = `setTimeout(() => process.kill(process.pid, 'SIGKILL'), 1000);`;
    const flags = [...FAST, '--time', '20s', '--faults', 'disk', '--save', directory, '-w', 'json'];
    const { stdout } = await runJepsenLite('run', counting('killed', kill), ...flags);
    const { violation, kept } = JSON.parse(stdout) as { violation: Error; kept: string };
    assert.match(violation.message, /^n1 ended by itself \(signal SIGKILL\)/);
    assert.deepEqual(readdirSync(kept), ['n1', 'n1.log']);
  });

  test('[PLAN-13] disk faults that hit nothing do not count', COMPILES, async () => {
    const save = join(directory, 'nothing');
    mkdirSync(save);
    const flags = [...FAST, '--faults', 'disk', '--save', save];
    const { code, stdout } = await runJepsenLite('run', counting('idle', ''), ...flags);
    assert.match(
      stdout,
      /^seed 1, .*: unknown: tested nothing: no fault acted; .* under 0 faults /,
    );
    assert.match(stdout, /^\d of \d faults had no effect: .*C library/m);
    assert.deepEqual([code, readdirSync(save)], [3, []]);
  });

  test('[PLAN-13] links that the nodes do not use do not count', async () => {
    const idle = `() => ({ next: () => 1 })`;
    const workload = `async (c) => { await c.call('next'); }`;
    const plan = planFile({
      start: JSON.stringify(START),
      client: idle,
      nodes: '2',
      workload,
      check: '() => undefined',
    });
    const { code, stdout } = await runJepsenLite('run', plan, ...FAST, '--faults', 'partition');
    assert.match(stdout, /tested nothing: no fault acted/);
    assert.equal(code, 3);
  });

  test('[PLAN-13] cuts that hit the connections of clients count', async () => {
    const plan = planFile({ start: JSON.stringify(START), client: FETCH });
    const flags = [...FAST, '--faults', 'partition', '--clients', '1'];
    const { stdout } = await runJepsenLite('run', plan, ...flags);
    assert.match(stdout, /: passed, \d+ operations under [1-4] faults? /);
  });
});

test('[PLAN-12] the reason is found in front of a long trace, in several languages', () => {
  const reasons = [
    'panic: runtime error: index out of range',
    "KeyError: 'a'",
    'Caused by: java.io.IOException: No space left on device',
    "thread 'main' panicked at src/main.rs:2:5:",
    'Error [ERR_X]: it broke',
  ];
  for (const reason of reasons) {
    const log = new ProgramLog(join(directory, 'reasons.log'), () => 0);
    log.printed('Error: of an earlier process');
    log.started();
    log.printed(reason);
    for (let i = 0; i < 500; i++) log.printed(`  frame ${i}`);
    log.close();
    assert.equal(log.lastWords, reason);
    assert.deepEqual([log.excerpt[0], log.excerpt.at(-1)], [reason, '  frame 499']);
    assert.ok(log.excerpt.length < 30);
  }
});
