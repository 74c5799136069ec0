/** Measures each feature at two sizes, in turns with its baseline. */
import { BESIDE_REDIS } from '../features/beside-redis.ts';
import { EMBEDDED } from '../features/embedded.ts';
import type { Feature, Side } from '../features/feature.ts';
import { SERVERS } from '../features/servers.ts';
import { Systems } from '../features/systems.ts';
import type { Figures } from '../measure/figures.ts';
import { inRounds, type Contestant, type Point } from '../measure/rounds.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';
import type { Bench, Family } from './family.ts';

export const FEATURES: readonly Feature[] = [...EMBEDDED, ...BESIDE_REDIS, ...SERVERS];
/** There are fifty points, so a turn gets only this share of `--time`. */
const TIME_SHARE = 1 / 15;
/** The unmeasured turns before each point, in which code is compiled. */
const REHEARSALS = 8;

export function labelOf({ name, unit }: Feature, size: number): string {
  return `${name}, ${size.toLocaleString('en-US')} ${unit}`;
}

export function sizesOf({ size }: Feature): readonly number[] {
  return [size, 10 * size];
}

function contestantOf(name: string, side: Side, turnMs: number): Contestant<Point> {
  async function measure(): Promise<Figures> {
    const beganMs = performance.now();
    let units = 0;
    do units += await side();
    while (performance.now() - beganMs < turnMs);
    return { micros: (1000 * (performance.now() - beganMs)) / units };
  }
  return { name, measure, stop: async () => undefined };
}

async function measureAt(bench: Bench, feature: Feature, size: number): Promise<void> {
  const { options, onRow, onFailure } = bench;
  const directory = await makeWorkspace();
  try {
    await using systems = await Systems.in(directory, bench.etcd);
    const [ours, baseline] = await feature.prepare(systems, size);
    const turnMs = TIME_SHARE * options.measureMs;
    const contestants = [
      contestantOf('holdfast', ours, turnMs),
      contestantOf('baseline', baseline, turnMs),
    ];
    const points = [{ label: labelOf(feature, size) }];
    const rounds = { family: 'features', points, contestants, onFailure };
    if (!options.quick) await inRounds({ ...rounds, runs: REHEARSALS, onRow: () => undefined });
    await inRounds({ ...rounds, runs: options.runs, onRow });
  } catch (error) {
    onFailure(`features, ${labelOf(feature, size)}`, error);
  } finally {
    await removeWorkspace(directory);
  }
}

export const features: Family = {
  name: 'features',
  about: 'the time of each feature beside a baseline; most need --compare redis or etcd',
  columns: [{ figure: 'micros', title: 'us', digits: 1 }],
  headline: 'micros',
  peerOf: (contestant) => (contestant === 'holdfast' ? 'baseline' : undefined),
  async run(bench) {
    const { options } = bench;
    for (const feature of FEATURES.filter(({ peer }) => peer === undefined || options[peer])) {
      const sizes = options.quick ? [feature.size] : sizesOf(feature);
      for (const size of sizes) await measureAt(bench, feature, size);
    }
  },
};
