/** What automatic backups cost a node, with a large state and with a small one. */
import { fileURLToPath } from 'node:url';
import type { BackupsSpec } from '../backups.ts';
import type { Figures } from '../measure/figures.ts';
import { measured } from '../package.ts';
import { runProgram } from '../run-program.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';
import { contest, stateless, type Bench, type Family } from './family.ts';

const PROGRAM = fileURLToPath(new URL('../backups.js', import.meta.url));

export const backups: Family = {
  name: 'backups',
  about: 'puts of one embedded node over a whole period of its backups to a directory',
  columns: [
    { figure: 'perSecond', title: 'per s', digits: 0 },
    { figure: 'uploadPerSecond', title: 'per s in upload', digits: 0 },
    { figure: 'periodSeconds', title: 'period s', digits: 1 },
    { figure: 'uploadSeconds', title: 'upload s', digits: 2 },
    { figure: 'lossPercent', title: 'loss %', digits: 1 },
    { figure: 'stateMib', title: 'state with history MiB', digits: 0 },
    { figure: 'growthMib', title: 'RSS growth MiB', digits: 0 },
  ],
  headline: 'perSecond',
  run(bench) {
    const [megabytes, intervalMs] = bench.options.quick ? [5, 4_000] : [200, 60_000];
    return measure(bench, 'backups', { megabytes, intervalMs, periods: 1 });
  },
};

export const smallBackups: Family = {
  ...backups,
  name: 'small-backups',
  about: 'the same with 1 MB, which is saved every few seconds by default',
  run(bench) {
    const periods = bench.options.quick ? 1 : 5;
    return measure(bench, 'small-backups', { megabytes: 1, intervalMs: undefined, periods });
  },
};

async function measure(
  bench: Bench,
  family: string,
  size: Pick<BackupsSpec, 'megabytes' | 'intervalMs' | 'periods'>,
): Promise<void> {
  let periodMs = 0;
  const entrants = [true, false].map((hasBackups) =>
    stateless(hasBackups ? 'backups' : 'no backups', async () => {
      const directory = await makeWorkspace();
      const { library } = measured();
      const spec: BackupsSpec = { ...size, periodMs, hasBackups, directory, library };
      const options = { nodeArguments: ['--max-old-space-size=4096'] };
      try {
        const figures = await runProgram<Figures>(PROGRAM, spec, options);
        if (hasBackups) periodMs = 1_000 * figures['periodSeconds']!;
        return figures;
      } finally {
        await removeWorkspace(directory);
      }
    }),
  );
  // A run takes a minute or more, and its figures are means over that time.
  await contest(bench, family, [{ label: `${size.megabytes} MB` }], entrants, { runs: 1 });
}
