/** The program of one node. */
import { runNode } from '../node-program.ts';
import { choresOf, handleChores } from './chores.ts';
import { handleJobs, jobsOf, type Release } from './jobs.ts';

export interface Program {
  /** The file that `import 'holdfast'` leads to. */
  readonly entry: string;
  /** Whether the machine `chores` has other code than on the other nodes. */
  readonly isEdited?: boolean;
}

runNode<Program>(async ({ path, variant, ...options }) => {
  const release = (await import(variant.entry)) as Release;
  const jobs = jobsOf(release);
  const chores = choresOf(release, variant.isEdited);
  const node = await release.Holdfast.start({
    ...options,
    store: new release.FileLogStore({ path }),
    machines: { jobs, chores },
    etcd: true,
    holdLevel: true,
    // The run enables authentication without certificates.
    insecure: true,
    // Snapshots come often, so that each release restores those of the other.
    settings: { snapshotEveryEntries: 100, trailingEntries: 20 },
  });
  handleJobs(node, jobs);
  handleChores(node, chores);
  return node;
});
