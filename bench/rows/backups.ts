/** What automatic backups cost a node with a large state. */
import { fileURLToPath } from 'node:url';
import type { BackupsSpec } from '../backups.ts';
import type { Figures } from '../measure/figures.ts';
import { measured } from '../package.ts';
import { runProgram } from '../run-program.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';
import { contest, stateless, type Family } from './family.ts';

const PROGRAM = fileURLToPath(new URL('../backups.js', import.meta.url));

export const backups: Family = {
  name: 'backups',
  about: 'puts of one embedded node over a whole period of its backups to a directory',
  columns: [
    { figure: 'perSecond', title: 'per s', digits: 0 },
    { figure: 'uploadPerSecond', title: 'per s in upload', digits: 0 },
    { figure: 'periodSeconds', title: 'period s', digits: 1 },
    { figure: 'uploadSeconds', title: 'upload s', digits: 1 },
    { figure: 'stateMib', title: 'state with history MiB', digits: 0 },
    { figure: 'growthMib', title: 'RSS growth MiB', digits: 0 },
  ],
  headline: 'perSecond',
  async run(bench) {
    const [megabytes, intervalMs] = bench.options.quick ? [5, 4_000] : [200, 60_000];
    let periodMs = intervalMs;
    const entrants = [true, false].map((hasBackups) =>
      stateless(hasBackups ? 'backups' : 'no backups', async () => {
        const [directory, { library }] = [await makeWorkspace(), measured()];
        const spec: BackupsSpec = {
          megabytes,
          intervalMs,
          periodMs,
          hasBackups,
          directory,
          library,
        };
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
    // A run takes minutes, and its figures are means over one of them at least.
    await contest(bench, 'backups', [{ label: `${megabytes} MB` }], entrants, { runs: 1 });
  },
};
