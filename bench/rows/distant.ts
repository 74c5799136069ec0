/** Measures how long a new replica takes to get the state over a long or slow link. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeStatus } from '../../src/index.ts';
import { freePorts } from '../../test/support/ports.ts';
import type { ReplicaSpec } from '../distant/process.ts';
import { Link, relay } from '../distant/relay.ts';
import type { Figures } from '../measure/figures.ts';
import type { Point } from '../measure/rounds.ts';
import { measured } from '../package.ts';
import { adopt, makeWorkspace, removeWorkspace } from '../workspace.ts';
import { contest, nameOfEarlier, stateless, type Family } from './family.ts';

interface LinkPoint extends Point {
  readonly megabytes: number;
  readonly bytesPerMs: number;
}

const PROGRAM = new URL('../distant/process.js', import.meta.url);
const ROUND_TRIP_MS = 150;
const VOTERS = 3;
const TIMEOUT_MS = 300_000;

async function measure(library: string, { megabytes, bytesPerMs }: LinkPoint): Promise<Figures> {
  const directory = await makeWorkspace();
  const [uplink, downlink] = [new Link(), new Link()];
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const discover: string[] = [];
  const cleanUps: (() => unknown)[] = [];
  const start = async (): Promise<ChildProcess> => {
    const [outer, inner] = (await freePorts(2)) as [number, number];
    const [advertise, listen] = [`127.0.0.1:${outer}`, `127.0.0.1:${inner}`];
    const isFirst = discover.push(advertise) === 1;
    const [there, back] = isFirst ? [downlink, uplink] : [uplink, downlink];
    cleanUps.push(await relay(outer, inner, there, back));
    const own = { path: join(directory, String(inner)), ...(isFirst && { megabytes }) };
    const spec: ReplicaSpec = { library, advertise, listen, discover, ...own };
    const child = adopt(fork(PROGRAM, [JSON.stringify(spec)]));
    cleanUps.push(() => child.kill('SIGKILL') && once(child, 'exit'));
    await once(child, 'message', { signal });
    return child;
  };
  const until = async (
    child: ChildProcess,
    isMet: (status: NodeStatus) => boolean,
  ): Promise<NodeStatus> => {
    for (; ; await sleep(50)) {
      child.send('status');
      const [status] = await once(child, 'message', { signal });
      if (isMet(status)) return status;
    }
  };
  try {
    const leader = await start();
    for (let i = 1; i < VOTERS; i++) await start();
    const before = await until(
      leader,
      ({ role, membership }) => role === 'leader' && membership?.voters.length === VOTERS,
    );
    for (const link of [uplink, downlink]) {
      Object.assign(link, { delayMs: ROUND_TRIP_MS / 2, bytesPerMs, carriedBytes: 0 });
    }
    const begunAt = performance.now();
    const after = await until(await start(), (status) => status.appliedIndex >= before.commitIndex);
    const seconds = (performance.now() - begunAt) / 1_000;
    return { seconds, sentMB: uplink.carriedBytes / 1e6, elections: after.term - before.term };
  } finally {
    await Promise.all(cleanUps.map((cleanUp) => cleanUp()));
    await removeWorkspace(directory);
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
