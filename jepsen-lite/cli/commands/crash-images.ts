/** The `crash-images` command: checks that a store recovers from a crash at any moment. */
import type { Command } from 'commander';
import { numberOption } from '../../../src/cli/option-values.ts';
import { usageError } from '../../../src/cli/exit.ts';
import { examples } from '../../../src/cli/help.ts';
import { counted } from '../../report/numbers.ts';
import { printJson, printText } from '../../../src/cli/output.ts';
import { startProgress } from '../../../src/cli/streams/progress.ts';
import { crashImages } from '../../real/crash-images/crash-images.ts';
import type { CrashImagesResult } from '../../real/crash-images/crash-images.ts';
import type { RecorderKind } from '../../real/crash-images/recorder.ts';
import { isStoreModule } from '../../real/store-module.ts';
import { endWith } from '../exit.ts';
import { Interruption } from '../interruption.ts';
import { formatOf, oneOf } from '../options.ts';
import { STORE_MODULE_HELP, storeOf } from '../store-flag.ts';

interface CrashFlags {
  readonly store: string;
  readonly images: string;
  readonly seed: string;
  readonly recorder: string;
  readonly unsafe?: boolean;
}

const ANY = 'any';
const RECORDER_NAMES = { [ANY]: ANY, strace: 'strace', library: 'library' } as const;
const SHOWN_FAILURES = 10;
const EXAMPLES = examples(
  'jepsen-lite crash-images --store level --images 500',
  'jepsen-lite crash-images --store my-store.js',
  'jepsen-lite crash-images --unsafe   # must find a violation',
);

export function addCrashImagesCommand(program: Command): void {
  program
    .command('crash-images')
    .description(
      'simulate what crashes leave on disk, and check that no acknowledged write is lost',
    )
    .option('--store <kind>', 'sqlite, level, file, or a module with your own', 'sqlite')
    .option('--images <number>', 'how many crashes to simulate', '500')
    .option('--seed <number>', 'decides the writes and the crashes', '1')
    .option('--recorder <name>', 'strace, library, or any: the first that works', ANY)
    .option('--unsafe', 'acknowledge writes before syncing them; the check must detect this')
    .addHelpText(
      'after',
      `
A process writes to the store while every change to its files and every sync is recorded: by strace,
or if that does not work, by a preloaded library, which needs a C compiler. Each crash image of the
disk holds everything that was synced. Other changes are kept, dropped, torn or reordered, sector by
sector.

${STORE_MODULE_HELP} Writes that the recorder cannot follow,
such as writev or memory maps, end the command without a verdict.

Exit codes: 0 all recovered; 1 an image did not recover; 2 bad usage; 3 no recorder works here or
follows the store, or the command was interrupted.
${EXAMPLES}`,
    )
    .action(async (flags: CrashFlags, self: Command) => {
      const format = formatOf(self);
      const images = numberOption('--images', flags.images);
      if (flags.unsafe === true && isStoreModule(flags.store)) {
        throw usageError('--unsafe is for the built-in stores: remove a sync from yours instead');
      }
      const store = await storeOf(flags.store);
      using interruption = new Interruption();
      const progress = startProgress();
      const result = await crashImages({
        store,
        images,
        seed: numberOption('--seed', flags.seed),
        ...recorderOf(flags),
        safety: flags.unsafe === true ? 'unsafe' : 'safe',
        signal: interruption.signal,
        onProgress: (done) => progress.update(() => `${done} of ${counted(images, 'image')}`),
      });
      progress.end(`${counted(result.images, 'image')} done`);
      if (format === 'json') printJson(result);
      else printResult(result);
      const good = result.images < images ? 'unknown' : 'passed';
      endWith(result.failures.length > 0 ? 'violation' : good);
    });
}

function recorderOf({ recorder }: CrashFlags): { recorder?: RecorderKind } {
  const kind = oneOf('--recorder', recorder, RECORDER_NAMES);
  return kind === ANY ? {} : { recorder: kind };
}

function printResult({ store, recorder, images, losses, failures }: CrashImagesResult): void {
  const kinds = Object.entries(losses).map(([loss, count]) => `${count} ${loss}`);
  const good = images - failures.length;
  printText(
    `${store}: ${good} of ${counted(images, 'image')} recovered (unsynced: ${kinds.join(', ')})`,
  );
  printText(`  recorded by ${recorder === 'strace' ? recorder : 'a preloaded library'}`);
  for (const { seed, step, loss, message } of failures.slice(0, SHOWN_FAILURES)) {
    printText(`  seed ${seed}, crash after step ${step}, unsynced ${loss}: ${message}`);
  }
  const more = failures.length - SHOWN_FAILURES;
  if (more > 0) printText(`  and ${more} more`);
}
