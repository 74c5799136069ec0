/** The command change-store: moves the data of a stopped node to another kind of store. */
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { HoldfastError } from '../../base/index.ts';
import { viewDirectory } from '../../stores/directory-view.ts';
import { builtInStore, checkTarget } from '../../stores/store-plan.ts';
import { globalFormat, type HoldfastCommand } from '../context.ts';
import { printResult } from '../output.ts';
import { startProgress } from '../streams/progress.ts';
import { durableKind, loadDriver, type DurableKind } from '../store-choice.ts';

interface ChangeStoreFlags {
  readonly data: string;
  readonly to: string;
}

export function addChangeStoreCommand(program: HoldfastCommand): void {
  program
    .command('change-store')
    .description("move a stopped node's data to another kind of store")
    .requiredOption('--data <directory>', "the stopped node's data directory")
    .requiredOption('--to <kind>', 'the new kind: sqlite, level or file')
    .notes(`
The node stays the same member of its cluster. Afterwards start it with --store and the new kind, or
without --store. The old store is removed once the new one has been compared with it. If the command
is interrupted, repeat it: no node starts on a part of the data.`)
    .examples('holdfast change-store --data data/a --to file')
    .configureHelp({ showGlobalOptions: false })
    .action(async (flags: ChangeStoreFlags, command: Command) => {
      const format = globalFormat(command);
      const to = durableKind(flags.to, flags.data);
      const from = await changeStore(flags, to);
      printResult(
        format,
        { data: flags.data, from, to },
        `${flags.data}: moved from ${from} to ${to}`,
      );
    });
}

/** Moves the data, and returns the store's former kind. */
async function changeStore({ data: shown }: ChangeStoreFlags, to: DurableKind) {
  const data = resolve(shown);
  const view = viewDirectory(data);
  const current = builtInStore(view);
  if (current === undefined) throw nothingToMove(`'${shown}' holds no store (check --data)`);
  checkTarget(view, to);
  for (const kind of [current.kind, to]) await loadDriver(kind);
  const { moveStore } = await import('../../stores/move-store.ts');
  const progress = startProgress();
  try {
    const from = await moveStore({
      data,
      to,
      onProgress: (line) => progress.update(() => line),
      warn: (line) => progress.end(`warning: ${line}`),
    });
    if (from === undefined) throw nothingToMove(`'${shown}' holds a ${to} store already`);
    return from.kind;
  } finally {
    progress.clear();
  }
}

function nothingToMove(why: string): HoldfastError {
  return new HoldfastError('data-directory', `${why}: nothing was changed`);
}
