/** The event loop of a busy process, simulated and real. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import type { ChildCommand } from '../../jepsen-lite/real/child-command.ts';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { ProgramThread } from '../../jepsen-lite/simulation/programs/thread.ts';
import { RandomSource } from '../../jepsen-lite/simulation/random.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';

/** With these random numbers an iteration takes 800 ms, and reads before the program's work. */
function busyProcess(random = (): number => 0) {
  const world = new World(1, { wakesOnly: true });
  const busy = new SimulatedProcess(world, 'busy');
  busy.beginLoad({ iterationMs: 1_000, untilMs: Infinity, dice: new RandomSource(random) });
  const seen: string[] = [];
  const see = (name: string) => (): void => void seen.push(`${name} ${Math.round(world.now)}`);
  return { world, busy, seen, see };
}

for (const owner of ['process', 'program']) {
  test(`[KIT-432] a busy ${owner} runs timers, then I/O, then deferred callbacks`, async () => {
    const { world, busy, seen, see } = busyProcess();
    const own =
      owner === 'process'
        ? busy
        : new ProgramThread(
            world,
            'p',
            () => 0,
            () => busy,
          );
    world.at(100, () => own.run(see('early message')));
    world.at(900, () => own.run(see('late message')));
    own.setTimer(500, () => {
      see('timer')();
      void Promise.resolve().then(see('promise'));
      own.defer(see('deferred'));
      own.defer(() => own.defer(see('deferred twice')));
    });
    await world.run(5_000);
    assert.deepEqual(seen, [
      'timer 800',
      'promise 800',
      'early message 800',
      'deferred 1600',
      'late message 1600',
      'deferred twice 2400',
    ]);
  });
}

test('[KIT-432] a read after the work lacks what has arrived during the work', async () => {
  const { world, busy, seen, see } = busyProcess(() => 0.9999);
  world.at(100, () => busy.run(see('message')));
  await world.run(5_000);
  assert.deepEqual(seen, ['message 2000']);
});

test('[KIT-432] a load ends with its iteration, and loses no callback', async () => {
  const { world, busy, seen, see } = busyProcess();
  world.at(100, () => busy.run(see('queued')));
  world.at(200, () => busy.endLoad());
  world.at(900, () => busy.run(see('prompt')));
  await world.run(5_000);
  assert.deepEqual(seen, ['queued 800', 'prompt 900']);
});

test('[KIT-432] a busy process runs nothing in a pause, or after its end', async () => {
  const { world, busy, seen, see } = busyProcess();
  busy.setTimer(100, see('timer'));
  busy.setTimer(2_100, see('last timer'));
  world.at(200, () => busy.pause(2_000, false));
  world.at(2_200, () => busy.end());
  await world.run(5_000);
  assert.deepEqual(seen, ['timer 2000']);
});

test('[KIT-432] the extra `busy` loads the nodes of a simulated cluster', async () => {
  const overrides = {
    workload: 'register',
    nodes: 3,
    clients: 2,
    faultsMs: 1_000,
    extras: ['busy'],
  } as const;
  const { record } = await runSimulation({ seed: 1, overrides });
  assert.equal(record.violation, undefined);
  assert.ok(
    record.faults.some(({ fault, targets }) => fault.type === 'busy' && targets.length > 0),
  );
});

const PRELOAD = new URL('../../jepsen-lite/real/child-preload.js', import.meta.url).href;
/** After each command, sends the time of the shortest of the next five iterations. */
const STOPWATCH = `
  const next = () => new Promise(setImmediate).then(() => performance.now());
  process.on('message', async () => {
    const times = [];
    while (times.length <= 5) times.push(await next());
    process.send(Math.min(...times.slice(1).map((time, at) => time - times[at])));
  });
  process.send('ready');`;

test('[KIT-432] each iteration of a real process is long until its load ends', async (t) => {
  const child = spawn(process.execPath, ['--import', PRELOAD, '-e', STOPWATCH], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  t.after(() => child.kill('SIGKILL'));
  const shortestMs = async (command: ChildCommand): Promise<number> => {
    child.send(command);
    return (await once(child, 'message'))[0] as number;
  };
  await once(child, 'message');
  assert.ok((await shortestMs({ type: 'beginLoad', iterationMs: 100, forMs: 20_000 })) > 95);
  assert.ok((await shortestMs({ type: 'endLoad' })) < 95);
  assert.ok((await shortestMs({ type: 'beginLoad', iterationMs: 100, forMs: 200 })) < 95);
});
