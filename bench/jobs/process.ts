/** One of three processes that add and run jobs which do nothing: `node process.js JSON`. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Library from '../../src/index.ts';
import type { JobsRequest, JobsSpec } from './spec.ts';

const CONCURRENCY = 16;
const IN_FLIGHT = 32;
const IDLE_DECLARATIONS = 10;
const DAY_MS = 86_400_000;

type Add = (data: object, delayMs: number) => Promise<unknown>;

const spec: JobsSpec = JSON.parse(process.argv[2] ?? '');
let done = 0;
const handler = async (): Promise<void> => void done++;

async function ofHoldfast({ addresses, number, directory, system }: JobsSpec): Promise<Add> {
  const { FileLogStore, Holdfast }: typeof Library = await import(pathToFileURL(spec.library).href);
  const store = new FileLogStore({ path: join(directory, String(number)) });
  const options = { discover: addresses, listen: addresses[number]!, create: true, store };
  const { jobs } = await Holdfast.start({ ...options, log: () => undefined });
  const queue = jobs.queue('noop');
  if (system === 'holdfast') {
    queue.work(handler, { concurrency: CONCURRENCY });
    for (let i = 0; i < IDLE_DECLARATIONS; i++) {
      jobs.queue(`idle-${i}`).work(handler);
      jobs.cron(`yearly-${i}`, '@yearly', handler);
    }
  }
  return (data, delay) => queue.add(data, { delay });
}

async function ofBullMq({ addresses: [address = ''], directory }: JobsSpec): Promise<Add> {
  const { Queue, Worker } = createRequire(join(directory, 'index.js'))('bullmq');
  const connection = { host: '127.0.0.1', port: Number(address.split(':')[1]) };
  const queue = new Queue('noop', { connection });
  await new Worker('noop', handler, { connection, concurrency: CONCURRENCY }).waitUntilReady();
  return (data, delay) => queue.add('noop', data, { delay, removeOnComplete: true });
}

const add = await (spec.system === 'bullmq' ? ofBullMq(spec) : ofHoldfast(spec));

async function serve({ count, isDelayed }: JobsRequest): Promise<void> {
  let left = count;
  const lane = async (): Promise<void> => {
    while (left-- > 0) await add({ to: 'someone@example.com', left }, isDelayed ? DAY_MS : 0);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, lane));
  process.send!(done);
}

process.on('message', (request: JobsRequest) => void serve(request));
process.on('disconnect', () => process.exit());
process.send!(done);
