/**
 * A process of a service: it writes keys, holds a lock, and runs a schedule. It appends what it
 * sees to the file `events`, which outlasts a kill. With WORKERS it only forks that many.
 */
import cluster from 'node:cluster';
import { EventEmitter, once } from 'node:events';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast } from 'holdfast';

const { pid, env } = process;
const LIFE_MS = 300_000;

function note(type, value = '') {
  appendFileSync('events', `${JSON.stringify({ pid, type, value, at: Date.now() })}\n`);
}

const node = Holdfast.service('shop', {
  store: existsSync('store') ? readFileSync('store', 'utf8') : undefined,
  log: (level, line) => console.log(level, line),
  // The long times keep a busy machine from failing a call or a session.
  registry: { requestTimeout: '1m', sessionTtl: '2m' },
});
node.jobs.cron('tick', { cron: '* * * * * *', overlap: 'allow' }, ({ due }) => note('date', due));
const finishing = new EventEmitter();
const slow = node.jobs.queue(`slow-${pid}`);
slow.work(async () => {
  note('job-began');
  await once(finishing, 'finish');
  await node.registry.put(`key/${pid}/job`, '');
  note('wrote', `key/${pid}/job`);
  note('job-ended');
});

const COMMANDS = {
  exit: () => process.exit(3),
  throw: () => {
    throw new Error('a bug of the program');
  },
  job: () => slow.add({}),
  finish: () => finishing.emit('finish'),
};

async function serve() {
  const stopping = new AbortController();
  void node.stopped.then((why) => why && note('stopped', why.message));
  await node.start();
  const lock = await node.registry.lock(`own/${pid}`);
  lock.signal.addEventListener('abort', () => stopping.signal.aborted || note('fault', 'no lock'));
  const writing = write(stopping.signal);
  node.onShutdown(() => (note('drains'), stopping.abort(), writing));
  // pm2 waits for this message before it stops the old process.
  process.send?.('ready');
  await writing;
}

async function write(signal) {
  for (let count = 0; !signal.aborted; count++) {
    const { key } = await node.registry.put(`key/${pid}/${count}`, '');
    note('wrote', key);
    await sleep(20);
  }
}

setTimeout(() => process.exit(9), LIFE_MS);
if (cluster.isPrimary) createInterface(process.stdin).on('line', (line) => COMMANDS[line]());
if (cluster.isPrimary && env.WORKERS) {
  for (let left = Number(env.WORKERS); left > 0; left--) cluster.fork();
} else {
  serve().catch((error) => note('fault', error.message));
}
