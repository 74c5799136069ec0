/** A node in a program that keeps 70 MiB. It responds to messages with its log and its metrics. */
import { Holdfast, MemoryLogStore, type RegistryNodeOptions } from 'holdfast';

process.once('disconnect', () => process.exit());
const tenths = (length: number) => Array.from({ length }, () => Array<number>(13_107).fill(0.5));
const catalogue = tenths(700);
const lines: string[] = [];
const node = await Holdfast.start({
  ...(JSON.parse(process.argv[2]!) as RegistryNodeOptions),
  store: new MemoryLogStore(),
  log: (_level, line) => void lines.push(line),
});
process.on('message', (wish) => {
  process.send!(JSON.stringify([lines, node.metrics()]));
  if (wish === 'free') catalogue.length = 0;
  if (wish === 'load') catalogue.push(...tenths(780));
  if (wish !== 'report') gc!();
});
process.send!('started');
