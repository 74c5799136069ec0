/** A node with a machine whose command `exit` ends the process without an error. */
import { defineStateMachine, FileLogStore, Holdfast, type LogLevel } from 'holdfast';

export interface ExitingNodeOptions {
  readonly id: string;
  readonly peers: Readonly<Record<string, string>>;
  readonly path: string;
  readonly logLevel?: LogLevel;
  readonly skipEntries?: readonly string[];
}

const words = defineStateMachine({
  name: 'words',
  state: () => ({ all: [] as readonly string[] }),
  apply(state, word: string) {
    if (word === 'exit') process.exit(9);
    state.all = [...state.all, word];
  },
  query: ({ all }) => all,
});

const { path, ...options } = JSON.parse(process.argv[2]!) as ExitingNodeOptions;
await Holdfast.start({
  ...options,
  store: new FileLogStore({ path }),
  machines: { words },
  log: (level, line) => void process.stdout.write(`${level} ${line}\n`),
});
