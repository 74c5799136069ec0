/** The option `shutdown` with fixed peers. shutdown-replicas.test.ts has the hand-over. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { Program } from './support/signalled-program.ts';

const alone = () => ({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() });
const listeners = () => ['SIGTERM', 'SIGINT', 'SIGHUP'].map((one) => process.listenerCount(one));

test('[SHUTDOWN-1] only the option takes signals, from the call until the stop', async () => {
  const before = listeners();
  const added = () => listeners().map((count, i) => count - before[i]!);
  await using plain = await Holdfast.start({ ...alone(), shutdown: false });
  assert.deepEqual(added(), [0, 0, 0]);
  assert.throws(() => plain.onShutdown(() => {}), /Give Holdfast.start the option shutdown/);

  const starting = Holdfast.start({ ...alone(), shutdown: true });
  assert.deepEqual(added(), [1, 1, 0]);
  const first = await starting;
  assert.throws(() => first.onShutdown('close' as never), /onShutdown must be a function/);
  const second = await Holdfast.start({ ...alone(), shutdown: { signals: ['SIGTERM', 'SIGHUP'] } });
  assert.deepEqual(added(), [1, 1, 1]);
  await Promise.all([first.stop(), first.stopped]);
  assert.deepEqual(added(), [1, 0, 1]);
  await Promise.all([second.stop(), second.stopped]);
  assert.deepEqual(added(), [0, 0, 0]);

  const taken = Holdfast.start({ ...alone(), listen: plain.address, shutdown: true });
  await assert.rejects(taken, { code: 'address-in-use' });
  const aborted = Holdfast.start({ ...alone(), shutdown: true, signal: AbortSignal.abort() });
  await assert.rejects(aborted, { code: 'aborted' });
  assert.deepEqual(added(), [0, 0, 0]);
});

test('[SHUTDOWN-1] a wrong value of the option is rejected with its rule', async () => {
  const cases: [unknown, RegExp][] = [
    ['true', /shutdown must be true, false, or an object/],
    [null, /shutdown must be true, false, or an object/],
    [() => {}, /an object like \{ drain/],
    [['SIGTERM'], /shutdown must be true, false, or an object/],
    [{ drainTimout: '1s' }, /did you mean 'drainTimeout'/],
    [{ drain: Promise.resolve() }, /shutdown.drain must be a function/],
    [{ drainTimeout: 'soon' }, /shutdown.drainTimeout is 'soon'/],
    [{ signals: 'SIGTERM' }, /shutdown.signals must list signals/],
    [{ signals: [] }, /shutdown.signals must list signals/],
    [{ signals: ['TERM'] }, /not 'TERM'/],
    [{ signals: ['SIGKILL'] }, /not 'SIGKILL'/],
  ];
  for (const [shutdown, message] of cases) {
    const options = { ...alone(), shutdown: shutdown as never };
    await assert.rejects(Holdfast.start(options), { code: 'invalid-argument', message });
    assert.throws(() => Holdfast.check(options), { code: 'invalid-argument', message });
  }
});

test('[SHUTDOWN-2] requests finish with all nodes and locks; then the process ends', async () => {
  await using program = new Program(`
    const { createServer } = await import('node:http');
    const other = await Holdfast.start({ ...alone(), shutdown: { drain: () => say('draining') } });
    const node = await Holdfast.start({ ...alone(), shutdown: true });
    const lock = await node.registry.acquire('job');
    const server = createServer(async (_request, response) => {
      say('requested');
      await allowed();
      response.setHeader('connection', 'close');
      response.end(lock.signal.aborted + ' ' + (await other.registry.increment('count')));
    });
    const idle = createServer();
    for (const one of [server, idle]) await once(one.listen(0, '127.0.0.1'), 'listening');
    for (const one of [server, idle]) node.onShutdown(() => one.close());
    for (const one of [node, other]) one.stopped.then((why) => say('stopped', why));
    setInterval(() => {}, 1000);
    say('port', server.address().port);
    for await (const event of node.registry.watch({ prefix: 'a' })) say(event);`);
  const response = fetch(`http://127.0.0.1:${await program.said('port')}`);
  await program.signalAt('requested', 'SIGINT');
  await program.said('draining');
  await sleep(100);
  program.proceed();
  assert.equal(await (await response).text(), 'false 1');
  assert.equal(await program.ended, 0);
  assert.deepEqual(program.lines.slice(-2), ['stopped undefined', 'stopped undefined']);
  assert.doesNotMatch(program.errors, /drain|Error/);
});

test('[SHUTDOWN-2] connections with keep-alive end with their requests', async () => {
  await using program = new Program(`
    const { Agent, createServer, get } = await import('node:http');
    const node = await Holdfast.start({ ...alone(), shutdown: true });
    let release;
    const released = new Promise((resolve) => (release = resolve));
    let requests = 0;
    const server = createServer({ keepAliveTimeout: 60000 }, async (_request, response) => {
      if (++requests === 2) say('requested');
      await released;
      response.end();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address();
    const send = (agent, next) =>
      get({ host: '127.0.0.1', port, agent }, (response) => response.resume().on('end', next));
    const busy = new Agent({ keepAlive: true, maxSockets: 1 });
    const repeat = () => send(busy, repeat).on('error', () => {});
    repeat();
    send(new Agent({ keepAlive: true }), () => say('idle'));
    node.onShutdown(() => (setTimeout(release, 10), server.close()));`);
  await program.signalAt('requested');
  assert.equal(await program.ended, 0);
  assert.deepEqual(program.lines, ['requested', 'idle']);
  assert.doesNotMatch(program.errors, /drain|Error/);
});

test('[SHUTDOWN-3] an endless drain is cut off, and waiting calls are no failure', async () => {
  await using program = new Program(`
    const node = await Holdfast.start({ ...alone(), shutdown: { drainTimeout: 100 } });
    node.onShutdown(() => new Promise(() => {}));
    node.onShutdown(() => node.onShutdown(() => say('added late')));
    node.stopped.then(() => say('stopped'));
    await node.registry.acquire('job');
    say('ready');
    await node.registry.acquire('job');`);
  await program.signalAt('ready');
  assert.equal(await program.ended, 0);
  assert.deepEqual(program.lines, ['ready', 'added late', 'stopped']);
  assert.match(program.errors, /warn: .*has not drained in 100 ms.*raise shutdown.drainTimeout/);
  assert.doesNotMatch(program.errors, /Error/);
});

for (const [what, drain, message] of [
  ['a drain that throws', `() => { throw new Error('planted'); }`, /failed to drain: planted/],
  ['an uncaught error', `() => void Promise.reject(new Error('planted'))`, /Error: planted\n +at/],
] as const) {
  test(`[SHUTDOWN-3] after ${what} the node still stops, and the exit code is 1`, async () => {
    await using program = new Program(`
      const node = await Holdfast.start({ ...alone(), shutdown: { drain: ${drain} } });
      node.onShutdown(() => node.registry.put('a', 'b').then(() => say('drained')));
      node.stopped.then(() => say('stopped'));
      say('ready');`);
    await program.signalAt('ready');
    assert.equal(await program.ended, 1);
    assert.deepEqual(program.lines, ['ready', 'drained', 'stopped']);
    assert.match(program.errors, message);
  });
}

test('[SHUTDOWN-4] a second signal ends the process, unless it is a duplicate', async () => {
  await using program = new Program(`
    const drain = () => {
      // The duplicate is read only after this drain has blocked for a while.
      process.kill(process.pid, 'SIGTERM');
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
      setTimeout(say, 100, 'draining');
      return new Promise(() => {});
    };
    await Holdfast.start({ ...alone(), shutdown: { drain, drainTimeout: '1h' } });
    say('ready');`);
  await program.signalAt('ready');
  await program.said('draining');
  await sleep(300);
  await program.signalAt('draining', 'SIGINT');
  assert.equal(await program.ended, 130);
});

test('[SHUTDOWN-4] the process ends after 29 s by default, even if the stop hangs', async () => {
  const [address] = await freeAddresses(1);
  // The program fires the timer of the limit early.
  await using program = new Program(`
    const { createHook } = await import('node:async_hooks');
    const timers = [];
    const store = new MemoryLogStore();
    store.open = () => new Promise(() => say('opening'));
    const init = (_id, type, _trigger, timer) => type === 'Timeout' && timers.push(timer);
    createHook({ init }).enable();
    void Holdfast.start({ discover: ['${address}'], store, shutdown: true });
    process.on('SIGTERM', () => timers.find((one) => one._idleTimeout === 29_000)._onTimeout());
    setInterval(() => {}, 1000);`);
  await program.signalAt('opening');
  assert.equal(await program.ended, 1);
  assert.match(program.errors, /the shutdown has not ended in 29000 ms/);
});

test('[SHUTDOWN-5] a signal gives up starts that wait, and none of them settles', async () => {
  const [a, b, c, absent] = await freeAddresses(4);
  await using program = new Program(`
    const store = () => new MemoryLogStore();
    const shutdown = { drain: () => say('drained') };
    const starts = [
      Holdfast.start({ id: 'a', peers: { a: '${a}', b: '${absent}' }, store: store(), shutdown }),
      Holdfast.start({ discover: ['${b}'], store: store(), shutdown }),
      Holdfast.start({ discover: () => [], store: store(), shutdown }),
    ];
    process.on('SIGTERM', () => {
      const late = Holdfast.start({ ...alone(), listen: '${c}', shutdown });
      void late.finally(() => say('settled'));
    });
    setTimeout(say, 200, 'waiting');
    await Promise.race(starts).finally(() => say('settled'));`);
  await program.signalAt('waiting');
  assert.equal(await program.ended, 0);
  assert.deepEqual(program.lines, ['waiting']);
  assert.doesNotMatch(program.errors, /Error/);
});

test("[SHUTDOWN-8] pm2's message begins the shutdown, if pm2 is set to send it", async () => {
  await using program = new Program(`
    const plain = await Holdfast.start({ ...alone(), shutdown: true });
    say('listeners', process.listenerCount('message'));
    process.env.shutdown_with_message = 'true';
    await Holdfast.start({ ...alone(), shutdown: { drain: () => say('draining') } });
    process.emit('message', 'other');
    await plain.registry.increment('count');
    say('running');
    process.emit('message', 'shutdown');
  `);
  assert.equal(await program.ended, 0);
  assert.deepEqual(program.lines, ['listeners 0', 'running', 'draining']);
});

test('[SHUTDOWN-6] a worker of node:cluster exits after a signal or disconnect', async () => {
  await using program = new Program(`
    const { default: cluster } = await import('node:cluster');
    const net = await import('node:net');
    if (cluster.isPrimary) {
      for (const end of ['kill', 'disconnect']) {
        const worker = cluster.fork();
        const [port] = await once(worker, 'message');
        // An open connection holds back the event of the disconnect.
        await once(net.connect(port, '127.0.0.1').on('error', () => {}), 'data');
        worker[end]();
        say(end, (await once(worker, 'exit'))[0]);
      }
    } else {
      await Holdfast.start({ ...alone(), shutdown: { drain: () => say('drained') } });
      const server = net.createServer((socket) => socket.write('open'));
      server.listen(0, '127.0.0.1', () => process.send(server.address().port));
    }`);
  assert.equal(await program.ended, 0);
  assert.deepEqual(program.lines, ['drained', 'kill 0', 'drained', 'disconnect 0']);
});

test("[SHUTDOWN-6] the program's thread has the signals, also once its Worker died", async () => {
  await using program = new Program(`
    const { isMainThread, Worker, workerData } = await import('node:worker_threads');
    if (isMainThread) {
      const worker = (workerData) => new Worker(new URL(import.meta.url), { workerData });
      await Holdfast.start({ thread: worker({ shutdown: true }) }).catch((one) => say(one.message));
      const thread = worker({});
      const node = await Holdfast.start({ thread, shutdown: { drain: () => say('drained') } });
      await Promise.all([thread.terminate(), node.stopped]);
      setInterval(() => {}, 1000);
      say('ready');
    } else {
      const refused = await Holdfast.start({ ...alone(), shutdown: true }).catch((one) => one);
      if (!/only the main thread gets signals/.test(refused.message)) throw refused;
      Holdfast.serveThread({ ...alone(), ...workerData });
    }`);
  await program.signalAt('ready');
  assert.equal(await program.ended, 0);
  assert.match(program.lines[0]!, /serveThread: give shutdown to Holdfast.start/);
  assert.deepEqual(program.lines.slice(1), ['ready', 'drained']);
});
