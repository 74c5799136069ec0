/** One of three processes that add and run jobs which do nothing: `node process.js JSON`. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Library from '../../src/index.ts';
import { startReplica } from '../first-deploy.ts';
import type { JobsRequest, JobsSpec } from './spec.ts';

const CONCURRENCY = 16;
const IN_FLIGHT = 32;
const IDLE_DECLARATIONS = 10;
const DAY_MS = 86_400_000;

type Actions = Partial<Record<JobsRequest['action'], (data: object) => Promise<unknown>>>;

const spec: JobsSpec = JSON.parse(process.argv[2] ?? '');
let done = 0;
const handler = async (): Promise<void> => void done++;

async function ofHoldfast({ addresses, number, directory, system }: JobsSpec): Promise<Actions> {
  const { FileLogStore }: typeof Library = await import(pathToFileURL(spec.library).href);
  const store = new FileLogStore({ path: join(directory, String(number)) });
  const options = { discover: addresses, listen: addresses[number]!, store, log: () => undefined };
  const { jobs } = await startReplica(spec.library, options, number === 0);
  const queue = jobs.queue('noop');
  if (system === 'holdfast') {
    queue.work(handler, { concurrency: CONCURRENCY });
    for (let i = 0; i < IDLE_DECLARATIONS; i++) {
      jobs.queue(`idle-${i}`).work(handler);
      jobs.cron(`yearly-${i}`, '@yearly', handler);
    }
  }
  let keys = 0;
  const anyKey = (): string => `${number}/${Math.floor(Math.random() * keys)}`;
  return {
    add: (data) => queue.add(data, { delay: 0 }),
    delay: (data) => queue.add(data, { delay: DAY_MS }),
    addKeyed: (data) => queue.add(data, { delay: DAY_MS, key: `${number}/${keys++}` }),
    get: async () => assert.ok(await queue.get(anyKey())),
    replace: (data) => queue.add(data, { delay: DAY_MS, key: anyKey(), replace: true }),
  };
}

async function ofBullMq({ addresses: [address = ''], directory }: JobsSpec): Promise<Actions> {
  const { Queue, Worker } = createRequire(join(directory, 'index.js'))('bullmq');
  const connection = { host: '127.0.0.1', port: Number(address.split(':')[1]) };
  const queue = new Queue('noop', { connection });
  await new Worker('noop', handler, { connection, concurrency: CONCURRENCY }).waitUntilReady();
  return {
    add: (data) => queue.add('noop', data, { delay: 0, removeOnComplete: true }),
    delay: (data) => queue.add('noop', data, { delay: DAY_MS, removeOnComplete: true }),
  };
}

const actions = await (spec.system === 'bullmq' ? ofBullMq(spec) : ofHoldfast(spec));

async function serve({ count, action }: JobsRequest): Promise<void> {
  let left = count;
  const lane = async (): Promise<void> => {
    while (left-- > 0) await actions[action]!({ to: 'someone@example.com', left });
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, lane));
  process.send!(done);
}

process.on('message', (request: JobsRequest) => void serve(request));
process.on('disconnect', () => process.exit());
process.send!(done);
