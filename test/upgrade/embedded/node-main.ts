/** The program of one node. Its variant is the file that `import 'holdfast'` leads to. */
import { runNode } from '../node-program.ts';
import { HANDLED, jobsOf, type Release } from './jobs.ts';

runNode<string>(async ({ path, variant: entry, ...options }) => {
  const release = (await import(entry)) as Release;
  const jobs = jobsOf(release);
  const node = await release.Holdfast.start({
    ...options,
    store: new release.FileLogStore({ path }),
    machines: { jobs },
    etcd: true,
    holdLevel: true,
    // Snapshots come often, so that each release restores those of the other.
    settings: { snapshotEveryEntries: 100, trailingEntries: 20 },
  });
  void node.machine(jobs).effects(async (job) => {
    await node.registry.put(`${HANDLED}${job}`, '');
  });
  return node;
});
