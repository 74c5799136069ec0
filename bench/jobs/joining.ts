/** Runs jobs in a cluster of one, then measures the start of a new replica in another process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as Library from '../../src/index.ts';
import { freeAddresses } from '../../test/support/ports.ts';
import { startReplica } from '../first-deploy.ts';
import { runProgram } from '../run-program.ts';

export interface JoiningSpec {
  readonly library: string;
  readonly jobs: number;
  /** For the new replica: the address of the cluster, and its own. */
  readonly addresses?: string[];
}

const CALLERS = 500;
const spec = JSON.parse(process.argv[2]!) as JoiningSpec;
const { MemoryLogStore }: typeof Library = await import(pathToFileURL(spec.library).href);

const addresses = spec.addresses ?? (await freeAddresses(1));
const options = {
  discover: () => addresses,
  listen: addresses.at(-1)!,
  voters: 1,
  store: new MemoryLogStore(),
  log: () => {},
};
const node = await startReplica(spec.library, options, spec.addresses === undefined);

async function ageAndJoin(): Promise<unknown> {
  const queue = node.jobs.queue('mails');
  let [added, done] = [0, 0];
  queue.work(() => void done++, { concurrency: CALLERS });
  const add = async (): Promise<void> => {
    while (added < spec.jobs) await queue.add({ to: `user${added++}@example.com` });
  };
  await Promise.all(Array.from({ length: CALLERS }, add));
  const isDone = async (): Promise<boolean> => done >= added && !(await node.jobs.list()).length;
  while (!(await isDone())) await sleep(100);
  addresses.push(...(await freeAddresses(1)));
  return runProgram(fileURLToPath(import.meta.url), { ...spec, addresses });
}

const { user, system } = process.cpuUsage();
const own = { cpuMs: (user + system) / 1000, readyMs: performance.now() };
process.stdout.write(JSON.stringify(spec.addresses ? own : await ageAndJoin()), () =>
  process.exit(),
);
