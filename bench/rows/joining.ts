/** Measures what the age of a cluster adds to the start of a new replica. */
import { fileURLToPath } from 'node:url';
import type { JoiningSpec } from '../jobs/joining.ts';
import { measured } from '../package.ts';
import { runProgram } from '../run-program.ts';
import { contest, nameOfEarlier, stateless, type Family } from './family.ts';

const PROGRAM = fileURLToPath(new URL('../jobs/joining.js', import.meta.url));
const POINT = { label: 'after 40,000 jobs', x: 40_000 };

const start = (spec: JoiningSpec) => runProgram<{ cpuMs: number; readyMs: number }>(PROGRAM, spec);

const entrant = (name: string, library: string) =>
  stateless(name, async () => {
    const young = await start({ library, jobs: 0 });
    const old = await start({ library, jobs: POINT.x });
    return { ...old, cpuRatio: old.cpuMs / young.cpuMs, readyRatio: old.readyMs / young.readyMs };
  });

export const joining: Family = {
  name: 'joining',
  about: "a new replica's start after 40,000 finished jobs, against one in a young cluster",
  columns: [
    { figure: 'cpuMs', title: 'processor ms', digits: 0 },
    { figure: 'cpuRatio', title: 'x young', digits: 2 },
    { figure: 'readyMs', title: 'ready ms', digits: 0 },
    { figure: 'readyRatio', title: 'x young', digits: 2 },
  ],
  headline: 'cpuRatio',
  run(bench) {
    const { earlier } = bench;
    const entrants = [entrant('memory', measured().library)];
    if (earlier) entrants.push(entrant(nameOfEarlier('memory', earlier.version), earlier.library));
    // A start cannot be measured in alternating slices.
    return contest({ ...bench, earlier: undefined }, 'joining', [POINT], entrants);
  },
};
