/** Measures how long a new replica takes to get the state over a long or slow link. */
import { Link } from '../distant/relay.ts';
import { RelayedReplicas, VOTERS } from '../distant/replicas.ts';
import type { Figures } from '../measure/figures.ts';
import type { Point } from '../measure/rounds.ts';
import { measured } from '../package.ts';
import { contest, nameOfEarlier, stateless, type Family } from './family.ts';

interface LinkPoint extends Point {
  readonly megabytes: number;
  readonly bytesPerMs: number;
}

const ROUND_TRIP_MS = 150;

async function measure(library: string, { megabytes, bytesPerMs }: LinkPoint): Promise<Figures> {
  const [uplink, downlink] = [new Link(), new Link()];
  const replicas = await RelayedReplicas.create(library, uplink, downlink);
  try {
    const before = await replicas.bootstrap(megabytes);
    for (const link of [uplink, downlink]) {
      Object.assign(link, { delayMs: ROUND_TRIP_MS / 2, bytesPerMs, carriedBytes: 0 });
    }
    const begunAt = performance.now();
    const after = await replicas.until(
      await replicas.start(),
      (status) => status.appliedIndex >= before.commitIndex,
    );
    const seconds = (performance.now() - begunAt) / 1_000;
    return { seconds, sentMB: uplink.carriedBytes / 1e6, elections: after.term - before.term };
  } finally {
    await replicas.stop();
  }
}

export const distant: Family = {
  name: 'distant',
  about:
    `a new replica gets the state at a round trip of ${ROUND_TRIP_MS} ms, over an uplink that ` +
    `also carries the heartbeats of ${VOTERS} voters`,
  columns: [
    { figure: 'seconds', title: 'seconds', digits: 1 },
    { figure: 'sentMB', title: 'sent MB', digits: 1 },
    { figure: 'elections', title: 'elections', digits: 0 },
  ],
  headline: 'seconds',
  run: (bench) => {
    const { earlier, options } = bench;
    const megabytes = options.quick ? 10 : 200;
    const points: LinkPoint[] = [
      { label: `${megabytes} MB, unlimited`, megabytes, bytesPerMs: Infinity },
      { label: `${megabytes} MB at 5 MB/s`, megabytes, bytesPerMs: 5_000 },
    ];
    const entrant = (name: string, library: string) =>
      stateless<LinkPoint>(name, (point) => measure(library, point));
    const entrants = [entrant('file', measured().library)];
    if (earlier) entrants.push(entrant(nameOfEarlier('file', earlier.version), earlier.library));
    // A run is long enough without turns.
    return contest({ ...bench, earlier: undefined }, 'distant', points, entrants);
  },
};
