import { Worker } from 'node:worker_threads';
import { Holdfast } from 'holdfast';
import { echo } from './machine.ts';

async function main(file: string): Promise<void> {
  const node = await Holdfast.start({ thread: new Worker(new URL(file, import.meta.url)) });
  const machine = node.machine(echo);
  const effect = new Promise((resolve) => void machine.effects(resolve));
  await machine.propose('v');
  await node.registry.put('k', '200');
  console.log(`${String(await effect)} ${(await node.registry.get('k'))?.text()}`);
  await node.stop();
}
void main(process.argv[2]);
