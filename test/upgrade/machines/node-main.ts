/** The program of one node. Its variant is the version of its state machine; with 0 it has none. */
import { FileLogStore, Holdfast } from 'holdfast';
import { runNode } from '../node-program.ts';
import { counterOf } from './counter.ts';

runNode<number>(({ path, variant: version, ...options }) =>
  Holdfast.start({
    ...options,
    store: new FileLogStore({ path }),
    // Snapshots come often, so that nodes are sent them.
    settings: { levelDelayMs: 2_000, snapshotEveryEntries: 300, trailingEntries: 50 },
    ...(version === 0 ? {} : { machines: { counter: counterOf(version) } }),
  }),
);
