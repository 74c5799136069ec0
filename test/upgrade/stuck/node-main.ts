/** The program of one node. Its variant is the file that `import 'holdfast'` leads to. */
import type { Release } from '../embedded/jobs.ts';
import { runNode } from '../node-program.ts';
import { documentsOf } from './documents.ts';

runNode<string>(async ({ path, variant: entry, ...options }) => {
  const release = (await import(entry)) as Release;
  const node = await release.Holdfast.start({
    ...options,
    store: new release.FileLogStore({ path }),
    machines: { documents: documentsOf(release) },
    holdLevel: true,
  });
  process.on('SIGUSR2', () => void node.saveSnapshot());
  return node;
});
