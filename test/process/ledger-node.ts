/** A process with one node or replica that runs the ledger. It ends with its parent. */
import { readFileSync } from 'node:fs';
import { FileLogStore, Holdfast } from 'holdfast';
import { ledgerOf, type Edition } from './ledger.ts';

export interface LedgerOptions {
  readonly edition: Edition;
  readonly path: string;
  readonly listen: string;
  /** The file that lists the addresses of all running replicas. */
  readonly listing: string;
  readonly cluster:
    | { readonly id: string; readonly peers: Readonly<Record<string, string>> }
    | { readonly restore?: string };
}

const { edition, path, listen, listing, cluster } = JSON.parse(process.argv[2]!) as LedgerOptions;
process.once('disconnect', () => process.exit());
process.once('error', () => process.exit());
const ledger = ledgerOf(edition, () => process.send!('migration'));
const discover = (): string[] => readFileSync(listing, 'utf8').split(',');
const node = await Holdfast.start({
  ...('id' in cluster ? cluster : { ...cluster, discover }),
  listen,
  store: new FileLogStore({ path }),
  machines: { ledger },
  // The test decides when the migration begins.
  holdLevel: edition === 'migrating',
  // Both clusters of the test may share two busy cores.
  settings: { electionTimeoutMs: 1500 },
  shutdown: true,
  log: (level, line) => void process.send!(`${level} ${line}`),
});
// The handler never ends, so a backup has either the timer or its effect.
void node.machine(ledger).effects((_, { id }) => {
  process.send!(`effect ${id}`);
  return new Promise(() => undefined);
});
process.send!(process.version);
process.send!('started');
