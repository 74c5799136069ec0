/** A program whose node saves a backup in a Worker. It has to end by itself. */
import { isMainThread, Worker } from 'node:worker_threads';
import { Holdfast, MemoryLogStore } from 'holdfast';
import { until } from '../../dist/test/support/until.js';

if (isMainThread) {
  const node = await Holdfast.start({ thread: new Worker(new URL(import.meta.url)) });
  await until('a backup', () => node.status().backups?.savedAt, { withinMs: 60_000 });
  await node.stop();
} else {
  const options = { id: 'a', listen: '127.0.0.1:0', backups: 's3://bucket/worker' };
  Holdfast.serveThread({ ...options, store: new MemoryLogStore() });
}
