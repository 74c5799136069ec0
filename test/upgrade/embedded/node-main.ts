/** The program of one node. */
import { runNode } from '../node-program.ts';
import { choresOf, handleChores } from './chores.ts';
import { handleJobs, jobsOf, type Release } from './jobs.ts';

export interface Program {
  /** The file that `import 'holdfast'` leads to. */
  readonly entry: string;
  /** The code of the machine `chores`, if the node has it. */
  readonly chores: 'none' | 'original' | 'edited';
}

runNode<Program>(async ({ path, variant, ...options }) => {
  const release = (await import(variant.entry)) as Release;
  const jobs = jobsOf(release);
  const chores =
    variant.chores === 'none' ? undefined : choresOf(release, variant.chores === 'edited');
  const node = await release.Holdfast.start({
    ...options,
    store: new release.FileLogStore({ path }),
    machines: { jobs, ...(chores && { chores }) },
    etcd: true,
    holdLevel: true,
    // Snapshots come often, so that each release restores those of the other.
    settings: { snapshotEveryEntries: 100, trailingEntries: 20 },
  });
  handleJobs(node, jobs);
  if (chores !== undefined) handleChores(node, chores);
  return node;
});
