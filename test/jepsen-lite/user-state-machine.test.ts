/** `simulate`: a user's state machine under faults. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { simulate } from '../../jepsen-lite/index.ts';
import type { MachineClient, Operation, RunsResult } from '../../jepsen-lite/index.ts';
import { realWarningsOf } from '../../jepsen-lite/user/own-test.ts';
import type { StateMachine } from '../../src/index.ts';
import { testInThirds } from '../support/thirds.ts';
import { bytesOf, Counters, valueOf } from './support/counters.ts';

const test = testInThirds();
const folder = mkdtempSync(join(tmpdir(), 'holdfast-user-'));
after(() => rmSync(folder, { recursive: true, force: true }));

const responded = (bytes: Uint8Array): { output: unknown } => ({ output: valueOf(bytes) });

async function addAndRead(client: MachineClient): Promise<void> {
  const { invoke, pause, propose, query, random, stopped } = client;
  while (!stopped()) {
    await invoke('add', { key: 'a' }, () => propose(bytesOf('a')), responded);
    await invoke('read', { key: 'a' }, () => query(bytesOf('a')), responded);
    await pause(40 * random());
  }
}

function underFaults(stateMachine: () => StateMachine, seeds: string): Promise<RunsResult> {
  const choice = { seeds, time: '3s', nodes: 3, shrink: 0, save: folder };
  return simulate({ stateMachine, workload: addAndRead, check: growing, ...choice });
}

/** Every sum that a client reads or receives must be greater than all it received before. */
function growing(history: readonly Operation[]): string | undefined {
  const reported = new Map<number, number>();
  for (const { process, output, type } of history) {
    if (type !== 'ok') continue;
    if (Number(output) < (reported.get(process) ?? 0)) return `process ${process} saw it shrink`;
    reported.set(process, Number(output));
  }
  return undefined;
}

test('[KIT-5] a correct state machine passes, and its clients get results', async () => {
  const { passed, runs, summary, failure } = await underFaults(() => new Counters(), '1..3');
  assert.equal(failure, undefined);
  assert.equal(passed, true, summary);
  assert.equal(runs, 3);
  assert.match(summary, /^3 runs: 3 passed, .*\n\d{2,} operations under \d+ faults/);
});

test('[KIT-5] a pass says that `appliedIndex` was not tested', async () => {
  class Resuming extends Counters {
    appliedIndex(): number {
      return 0;
    }
  }
  const { passed, summary } = await underFaults(() => new Resuming(), '1');
  assert.equal(passed, true, summary);
  assert.match(summary, /not tested: appliedIndex/);
  const ofReal = [Resuming, Counters].map((Machine) =>
    realWarningsOf({ stateMachine: () => new Machine(), workload: addAndRead }).join(),
  );
  assert.match(ofReal[0]!, /not tested: appliedIndex/);
  assert.equal(ofReal[1], '');
});

test('[KIT-5] apply that depends on chance is found without any check', async () => {
  class Lucky extends Counters {
    override step(): number {
      return Math.random();
    }
  }
  const { failure } = await underFaults(() => new Lucky(), '1..3');
  assert.equal(failure?.violation.check, 'state-equal');
});

test('[KIT-306] a test that waits for handlers gets an error: simulate has none', async () => {
  const { summary } = await simulate({
    stateMachine: () => new Counters(),
    workload: async () => undefined,
    finish: () => new Promise(() => undefined),
    onStart: () => undefined,
    seeds: '1',
    time: '100ms',
    nodes: 1,
    shrink: 0,
    save: folder,
  });
  assert.match(summary, /the end of the workload did not finish\n +simulate does not call onStart/);
});

test('[KIT-5] a snapshot that leaves something out is found', async () => {
  class Forgetful extends Counters {
    override entries(): readonly (readonly [string, number])[] {
      return super.entries().map(([name, count]) => [name, count - (count % 2)]);
    }
  }
  const { failure } = await underFaults(() => new Forgetful(), '1..20');
  assert.match(failure?.violation.check ?? 'nothing', /^(state-equal|check)$/);
});

test('[KIT-300] a snapshot whose later chunks show later commands is found', async () => {
  class Live extends Counters {
    override async *snapshot(): AsyncIterable<Uint8Array> {
      yield Buffer.from('[');
      for (let i = 0; i < this.entries().length; i++) {
        yield Buffer.from(`${i === 0 ? '' : ','}${JSON.stringify(this.entries()[i])}`);
      }
      yield Buffer.from(']');
    }
  }
  const { failure, summary } = await underFaults(() => new Live(), '1');
  assert.equal(failure?.violation.check, 'snapshot-changes', summary);
  assert.match(summary, /a snapshot that was begun after entry \d+ changed when more commands /);
});

test('[KIT-300] a snapshot may await before it fixes its view', async () => {
  class Awaiting extends Counters {
    override async *snapshot(): AsyncIterable<Uint8Array> {
      await Promise.resolve();
      yield Buffer.from(JSON.stringify(this.entries()));
    }
  }
  const { passed, summary } = await underFaults(() => new Awaiting(), '1');
  assert.equal(passed, true, summary);
});

test('[KIT-300] a snapshot that throws is found', async () => {
  class Breaking extends Counters {
    override async *snapshot(): AsyncIterable<Uint8Array> {
      const begunWith = JSON.stringify(this.entries());
      yield Buffer.from(begunWith.slice(0, 1));
      if (JSON.stringify(this.entries()) !== begunWith) throw new Error('the state has moved on');
      yield Buffer.from(begunWith.slice(1));
    }
  }
  const { failure, summary } = await underFaults(() => new Breaking(), '1');
  assert.match(failure?.violation.check ?? '', /^snapshot-(throws|changes)$/, summary);
  assert.match(summary, /a snapshot .* threw.*: the state has moved on/);
});

test('[KIT-5] apply that throws is found', async () => {
  class Throwing extends Counters {
    override step(): number {
      throw new Error('out of steps');
    }
  }
  const { failure, summary } = await underFaults(() => new Throwing(), '1');
  assert.equal(failure?.violation.check, 'apply-throws');
  assert.match(summary, /apply threw, .*: out of steps/);
});

test('[KIT-301] apply that returns no bytes is found, with advice on what to return', async () => {
  for (const [result, says] of [
    [undefined, /returned nothing\. Return a Uint8Array/],
    [Promise.resolve(Buffer.from('1')), /is asynchronous: it returned a promise/],
  ] as const) {
    class Careless extends Counters {
      override apply(command: Uint8Array): Uint8Array {
        super.apply(command);
        return result as unknown as Uint8Array;
      }
    }
    const { failure, summary } = await underFaults(() => new Careless(), '1');
    assert.equal(failure?.violation.check, 'apply-result', summary);
    assert.match(summary, says);
  }
});

test('[KIT-301] apply that uses the buffer of its result again is found', async () => {
  class Frugal extends Counters {
    readonly #buffer = Buffer.alloc(64, ' ');

    override apply(command: Uint8Array): Uint8Array {
      this.#buffer.fill(' ').set(super.apply(command));
      return this.#buffer;
    }
  }
  const { failure, summary } = await underFaults(() => new Frugal(), '1');
  assert.equal(failure?.violation.check, 'apply-result', summary);
  assert.match(summary, /return a new Uint8Array for each command/);
});

test('[KIT-301] apply that changes the bytes of its command is found', async () => {
  class Scribbling extends Counters {
    override apply(command: Uint8Array): Uint8Array {
      const result = super.apply(command);
      command.fill(0);
      return result;
    }
  }
  const { failure, summary } = await underFaults(() => new Scribbling(), '1');
  assert.equal(failure?.violation.check, 'apply-changes-command', summary);
});

test('[KIT-5] the complaint of a check is the violation, and the run replays to it', async () => {
  const options = {
    stateMachine: () => new Counters(),
    workload: addAndRead,
    check: (history: readonly Operation[]) => {
      const third = history.filter(({ f, type }) => f === 'add' && type === 'ok')[2];
      return third && { message: 'a third add succeeded', operations: [third] };
    },
    time: '2s',
    nodes: 3,
    save: folder,
  };
  const { passed, summary, failure } = await simulate({ ...options, seeds: '1..20', shrink: '2s' });
  assert.equal(passed, false);
  assert.equal(failure?.violation.message, 'a third add succeeded');
  const adds = failure.record.history.filter(({ f, type }) => f === 'add' && type === 'ok');
  assert.ok(adds.length >= 3);
  assert.match(summary, /^seed \d+, yours: violation of check: a third add succeeded\n/);
  const again = await simulate({ ...options, replay: failure.replay, shrink: 0 });
  assert.equal(again.failure?.record.traceHash, failure.record.traceHash);
  assert.doesNotMatch(again.summary, /this is not the saved run/);
  const other = { ...options, workload: async () => {}, replay: failure.replay };
  assert.match((await simulate(other)).summary, /\nthis is not the saved run: the code /);
  const replay = failure.replay.replace('"workload":"yours"', '"workload":"bank"');
  await assert.rejects(simulate({ ...options, replay }), {
    code: 'invalid-argument',
    message: /^replay: this run has the registry \(bank\): use npx jepsen-lite replay FILE, /,
  });
});

test('[KIT-5] a check that returns an invalid value gives an error that says so', async () => {
  const choice = { stateMachine: () => new Counters(), workload: addAndRead, seeds: '1' };
  const check = (() => true) as unknown as () => string;
  await assert.rejects(simulate({ ...choice, time: '200ms', check }), {
    code: 'invalid-argument',
    message: /^check returned true: return a sentence or \{ message \} for a violation, /,
  });
});

test('[KIT-5] a run without any call is unknown', async () => {
  const { passed, summary, failure } = await simulate({
    stateMachine: () => new Counters(),
    seeds: '1',
    time: '200ms',
    nodes: 1,
    workload: async () => {},
  });
  assert.deepEqual([passed, failure], [false, undefined]);
  assert.match(summary, /^seed 1, yours: unknown: no client made a call, so nothing was shown/);
  assert.match(summary, /1 run: 0 passed, 0 with a violation, 1 unknown/);
});

test('[KIT-5] an error that a workload throws is printed once, with its stack', async () => {
  const { summary, failure } = await simulate({
    stateMachine: () => new Counters(),
    seeds: '1',
    time: '200ms',
    nodes: 1,
    clients: 1,
    shrink: 0,
    save: folder,
    workload: () => Promise.reject(new Error('out of ideas')),
  });
  assert.equal(failure?.violation.check, 'workload');
  const stacks = summary.split('\n').filter((line) => line.includes('user-state-machine.test'));
  assert.equal(stacks.length, 1, summary);
  assert.match(summary, /\nclient 0 failed: Error: out of ideas\n/);
});

test('[KIT-5] a workload that lets no time pass gives an error that says so', async () => {
  const { failure } = await simulate({
    stateMachine: () => new Counters(),
    seeds: '1',
    time: '1s',
    shrink: 0,
    save: folder,
    async workload({ invoke, stopped }) {
      while (!stopped()) await invoke('nothing', {}, () => Promise.resolve());
    },
  });
  assert.match(failure?.violation.message ?? '', /10000 calls at one moment: let time pass/);
});

test('[KIT-5] a failing run is saved, with a report and the call that repeats it', async () => {
  const save = join(folder, 'failing');
  const report = join(folder, 'run.html');
  const options = {
    stateMachine: () => new Counters(),
    workload: addAndRead,
    check: () => "it's wrong",
    time: '500ms',
    nodes: 1,
    save,
    report,
  };
  const { summary, failure } = await simulate({ ...options, seeds: 4, shrink: 0 });
  assert.equal(failure?.path, join(save, 'jepsen-lite-4.json'));
  assert.equal(readFileSync(failure.path, 'utf8'), failure.replay);
  const call = `simulate({ ..., replay: '${failure.path}' })`;
  assert.ok(summary.includes(`to repeat the shrunk run: ${call}\n`), summary);
  assert.ok(summary.includes(`to repeat the whole run: simulate({ ..., seeds: '4' })\n`), summary);
  assert.match(readFileSync(report, 'utf8'), /<code>simulate\(\{ \.\.\., replay: /);
  const again = await simulate({ ...options, replay: failure.path });
  assert.equal(again.failure?.record.traceHash, failure.record.traceHash);
});

test('[KIT-5] invalid options are rejected before anything runs', async () => {
  const good = { stateMachine: () => new Counters(), workload: addAndRead };
  const rejected: readonly (readonly [RegExp, object])[] = [
    [/there is no option 'seed' \(did you mean 'seeds'\?\)/, { seed: 4 }],
    [/seeds: a seed or a range of seeds such as 1\.\.200, not '9\.\.1'/, { seeds: '9..1' }],
    [/nodes: a whole number from 1 to 9; clients: /, { nodes: 10, clients: 0 }],
    [/time: it is 'soon': a duration is /, { time: 'soon' }],
    [/workload: an asynchronous function/, { workload: 'register' }],
    [/check: a function that takes a history, or a checker/, { check: 'register' }],
    [/replay: cannot read it: ENOENT/, { replay: 'no-such-file' }],
    [/replay: version: it is 0, and this jepsen-lite reads 1 only/, { replay: '{"version":0}' }],
    [/stateMachine returned something without query, /, { stateMachine: () => ({ apply() {} }) }],
    [/stateMachine returned a promise/, { stateMachine: async () => new Counters() }],
  ];
  for (const [message, wrong] of rejected) {
    const options = { ...good, ...wrong } as unknown as Parameters<typeof simulate>[0];
    await assert.rejects(simulate(options), { code: 'invalid-argument', message });
  }
});

test('[KIT-5] a directory that cannot be created is rejected before anything runs', async () => {
  const choice = { stateMachine: () => new Counters(), seeds: '1', save: '/proc/x/y' };
  await assert.rejects(simulate({ ...choice, workload: addAndRead }), {
    code: 'invalid-argument',
    message: /^save: cannot make the folder '\/proc\/x\/y'/,
  });
});
