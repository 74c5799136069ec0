/** The requests that crash every node of release 0.3.0. */
import type { Branches, HoldfastClient, Operation } from '../../../src/index.ts';
import type { Release } from '../embedded/jobs.ts';
import type { DocumentCommand } from './documents.ts';

export const BURST = 1000;

/** A client of the old release. Its calls end when `signal` aborts. */
interface Sender {
  readonly release: Release;
  readonly client: HoldfastClient;
  readonly signal: AbortSignal;
  readonly propose: (command: DocumentCommand) => Promise<void>;
}

export interface Cause {
  readonly name: string;
  /** What the old nodes write when they end. */
  readonly lastWords: RegExp;
  readonly send: (sender: Sender) => Promise<unknown>[];
  /** Whether the state is beyond its limit afterwards. */
  readonly fillsState: boolean;
}

export const CAUSES: readonly Cause[] = [
  {
    name: 'a nested transaction of 150,000 deletes',
    lastWords: /Maximum call stack size exceeded/,
    fillsState: false,
    send({ release: { branches, op }, client, signal }) {
      let nested: Branches<Operation<unknown>[], []> = branches();
      for (let part = 0; part < 150; part++) {
        const keys = Array.from({ length: 1000 }, (_, i) => (1000 * part + i).toString(36));
        nested = nested.then(...keys.map((key) => op.delete(`k${key}`)));
      }
      return [client.registry.txn().then(op.txn(nested)).commit({ signal })];
    },
  },
  {
    name: 'the words "out of memory" in a key',
    lastWords: /could not apply .*out of memory/,
    fillsState: false,
    send: ({ propose }) => [propose({ type: 'parse', id: 0, from: 'words' })],
  },
  {
    name: 'a burst of commands that outgrows the heap',
    lastWords: /heap out of memory/,
    fillsState: true,
    send: ({ propose }) =>
      Array.from({ length: BURST }, (_, id) => propose({ type: 'copy', id, from: 'template' })),
  },
];
