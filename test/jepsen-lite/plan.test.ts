/** Any program under faults, as `jepsen-lite run` starts it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { directory, FETCH, planFile, START, START_TORN } from './support/plan-files.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const KILL = ['--faults', 'kill', '--clients', '2', '--save', directory];
const SHORT = ['--time', '1200ms', '--every', '400ms', ...KILL];
const PAUSE = ['--faults', 'pause'];
const KEPT = JSON.stringify(`${START} --keep`);

/** Speaks JSON lines, in another language. */
const PYTHON = `
import json, os, sys, urllib.request
for line in sys.stdin:
    call = json.loads(line)
    url = 'http://127.0.0.1:' + os.environ['PORT'] + '/' + call['key']
    body = call['value'].encode() if call['f'] == 'put' else None
    request = urllib.request.Request(url, body, method='PUT' if body else 'GET')
    try:
        output = urllib.request.urlopen(request).read().decode() or None
        print(json.dumps({'output': output}), flush=True)
    except OSError as error:
        print(json.dumps({'error': str(error)}), flush=True)
`;

describe('a program that a plan starts', { concurrency: 4 }, () => {
  test('[PLAN-1] a write that a kill has lost is found, with the kill', async () => {
    const plan = planFile({ start: JSON.stringify(START), client: FETCH });
    const { code, stdout, stderr } = await runJepsenLite('run', plan, ...SHORT);
    assert.equal(code, 1, stdout + stderr);
    const [verdict, , ...story] = stdout.trim().split('\n');
    assert.match(verdict!, /violation of register: .*: put "\d+" was acknowledged, and is lost: /);
    const reported = ['n1: put .*: ok ', 'n1: FAULT: crash', 'n1: get .*: (nothing|"\\d+") '];
    const found = reported.map((text) => story.findIndex((line) => line.match(text) !== null));
    assert.ok(found[0]! >= 0 && found[1]! > found[0]! && found[2]! > found[1]!, stdout);
    assert.match(story.at(-1)!, /^A similar run: npx jepsen-lite run .* --seed 1 --time 1200ms /);
  });

  test('[PLAN-10] a value that is half written is reported with its write', async () => {
    const plan = planFile({ start: JSON.stringify(START_TORN), client: FETCH });
    const flags = [...SHORT, '--faults', 'pause', '--clients', '5'];
    const { code, stdout, stderr } = await runJepsenLite('run', plan, ...flags);
    assert.equal(code, 1, stdout + stderr);
    const [verdict, ...story] = stdout.trim().split('\n');
    const found = /get returned "", which nothing wrote, while put ("\d+").* under way$/;
    const [, value] = verdict!.match(found) ?? assert.fail(stdout);
    for (const call of [`put .* ${value}: ok`, 'get .*: "" ']) {
      assert.ok(
        story.some((line) => line.match(call) !== null),
        stdout,
      );
    }
  });

  test('[PLAN-7] a node that does not start again after a kill is reported', async () => {
    const start = JSON.stringify(`mkdir $DATA/lock && ${START}`);
    const plan = planFile({ start, client: FETCH });
    const { code, stdout, stderr } = await runJepsenLite('run', plan, ...SHORT);
    assert.equal(code, 1, stdout + stderr);
    assert.match(
      stdout,
      /violation of node-died: n1 ended by itself \(exit code 1\); n1 printed last: mkdir: /,
    );
  });

  test('[PLAN-2] one that keeps its writes passes, with a client in another language', async () => {
    const client = join(directory, 'client.py');
    writeFileSync(client, PYTHON);
    const plan = planFile({ start: KEPT, client: JSON.stringify(`python3 '${client}'`) });
    const history = join(directory, 'history.jsonl');
    const flags = [...SHORT, '--history', history];
    const { code, stdout, stderr } = await runJepsenLite('run', plan, ...flags);
    assert.equal(code, 0, stdout + stderr);
    assert.match(stdout, /passed, \d+ operations under [1-9] faults?/);
    const lines = readFileSync(history, 'utf8').trim().split('\n');
    const calls = lines.map((line) => JSON.parse(line) as Operation);
    const read = calls.filter(({ f, type, output }) => f === 'get' && type === 'ok' && output);
    assert.ok(read.length > 0, 'values were read');
  });

  test('[PLAN-2] the calls can be command lines', async () => {
    const url = 'http://127.0.0.1:$PORT/$KEY';
    const calls = { put: `curl -fsS -X PUT -d "$VALUE" ${url}`, get: `curl -fsS ${url}` };
    const client = JSON.stringify(calls);
    const plan = planFile({ start: KEPT, client });
    const { code, stdout, stderr } = await runJepsenLite('run', plan, ...SHORT);
    assert.equal(code, 0, stdout + stderr);
  });
});

test('[PLAN-2] transactions have steps, and their isolation is checked', async () => {
  const post = `curl -fsS -d "$STEPS" http://127.0.0.1:$PORT/`;
  const client = JSON.stringify({ txn: post });
  const sound = { start: JSON.stringify(START), client, model: "'transactions'" };
  const [kept, lost] = await Promise.all([
    runJepsenLite('run', planFile({ ...sound, level: "'serializable'" }), ...SHORT, ...PAUSE),
    runJepsenLite('run', planFile(sound), ...SHORT),
  ]);
  assert.equal(kept.code, 0, kept.stdout + kept.stderr);
  assert.equal(lost.code, 1, lost.stdout + lost.stderr);
  assert.match(lost.stdout, /violation of transactions: /);
});

/** Each reason with the properties of a plan that cause it, in place of sound ones. */
const WRONG: readonly (readonly [reason: RegExp, plan: Readonly<Record<string, string>>])[] = [
  [/start: n1 ended by itself \(exit code 127\); .*no-such-server/, { start: "'no-such-server'" }],
  [/start: n1 ended .*no-such-server ENOENT/, { start: "() => ['no-such-server', '-p', '1']" }],
  [
    /start: n1 ended .* \(exit code 0\); n1 printed last: hello; it has to stay/,
    { start: "'echo hello'" },
  ],
  [/client: there is no call 'get', only put/, { client: '() => ({ put: () => null })' }],
  [/no call succeeded: nobody is not defined/, { client: '() => nobody' }],
  [/no call succeeded: client: .*exit code 127\): .*no-client/, { client: "'no-client'" }],
  [/prints {"output": \.\.\.} .* not 'hi'/, { client: "'echo hi; cat'" }],
  [
    /get probe-\d+ returned "x" before anything/,
    { client: `{ put: 'true', get: 'curl -s 127.0.0.1:$PORT; echo x' }` },
  ],
  [
    /get probe-\d+ returned "" before .*: return null for a key that is not there/,
    { client: FETCH.replace('response.status === 204 ? null :', '') },
  ],
  [
    /cas probe-\d+ from "\d+" to "\d+" returned false, not true, though "\d+" was the value/,
    { client: FETCH.replace('return {', 'return { cas: () => undefined,'), calls: "['cas']" },
  ],
  [/not at the port that it was given, \$PORT/, { client: "{ put: 'true', get: 'true' }" }],
  [/client: the model set needs the calls add and read/, { client: '{}', model: "'set'" }],
  [
    /the model lock needs a workload; only register, set, append, transactions have/,
    { model: "'lock'" },
  ],
  [/there is no option 'strat' \(did you mean 'start'\?\)/, { strat: "''" }],
];

test('[PLAN-4] errors in a plan are reported before any fault', async () => {
  const sound = { start: KEPT, client: FETCH };
  const results = await Promise.all([
    ...WRONG.map(([, wrong]) => runJepsenLite('run', planFile({ ...sound, ...wrong }), ...KILL)),
    runJepsenLite('run', planFile({ ...sound, start: "'sleep 60'" }), ...KILL, '--ready', '1ms'),
  ]);
  const reasons = [...WRONG.map(([reason]) => reason), /n1 does not listen at its port \(\$PORT\)/];
  results.forEach(({ code, stdout, stderr }, i) => {
    assert.match(stderr, reasons[i]!);
    assert.equal(stdout, '');
    assert.equal(code, 2);
  });
});

test("[PLAN-4] a port in use is reported with the program's output", async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const start = JSON.stringify(`PORT=${port} ${START}`);
  const { code, stderr } = await runJepsenLite('run', planFile({ start, client: FETCH }), ...KILL);
  assert.match(stderr, /start: n1 ended by itself .*EADDRINUSE/);
  assert.equal(code, 2);
});
