/**
 * Measures what digests add to a machine's command: `node digest-cost.js JSON`. Two processes
 * differ by more than that. So one process has a cluster with digests and one without, which
 * alternate in short slices.
 */
import { register } from 'node:module';
import { median } from '../measure/statistics.ts';
import { startNodes } from './nodes.ts';
import type { Nodes, DigestCost, InProcessSpec } from './spec.ts';
import { WITHOUT_DIGEST } from './without-digest.ts';

const SLICE_COMMANDS = 1_500;

const spec: InProcessSpec = JSON.parse(process.argv[2] ?? '');

/** Resolves to the CPU time of one command, in us. */
async function slice({ operate }: Nodes, number: number): Promise<number> {
  let sequence = number * SLICE_COMMANDS;
  const end = sequence + SLICE_COMMANDS;
  const before = process.cpuUsage();
  const client = (resolve: () => void, reject: (error: Error) => void): void => {
    if (sequence === end) return resolve();
    operate(sequence++, (failed) =>
      failed ? reject(new Error('an operation failed')) : client(resolve, reject),
    );
  };
  await Promise.all(Array.from({ length: spec.clients }, () => new Promise<void>(client)));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / SLICE_COMMANDS;
}

register('./without-digest.js', import.meta.url);
const copy: { startNodes: typeof startNodes } = await import(`./nodes.js${WITHOUT_DIGEST}`);
const clusters = [await startNodes(spec), await copy.startNodes(spec)];
const pairs: number[][] = [];
const begin = performance.now() + spec.warmUpMs;
for (let number = 0; pairs.length === 0 || performance.now() < begin + spec.measureMs; number++) {
  const pair: number[] = [];
  for (const i of number % 2 === 0 ? [0, 1] : [1, 0]) pair[i] = await slice(clusters[i]!, number);
  if (performance.now() > begin) pairs.push(pair);
}
await Promise.all(clusters.map((cluster) => cluster.stop()));
const result: DigestCost = {
  micros: median(pairs.map(([digested]) => digested!)),
  digestPercent: 100 * (median(pairs.map(([digested, bare]) => digested! / bare!)) - 1),
};
process.stdout.write(JSON.stringify(result));
