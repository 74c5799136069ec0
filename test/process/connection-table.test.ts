/** Clients that stop in each phase of each protocol, on a leader with a heap of 256 MB. */
import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { test } from 'node:test';
import { until } from '../support/until.ts';
import { skipFileWithout } from '../support/tools.ts';
import { casesFor, type Case } from './connection-cases.ts';
import { SmallCluster, type Setup } from './small-cluster.ts';

skipFileWithout('a second loopback address');

const IS_LONG = process.env['HOLDFAST_LONG'] === '1';
/** The deadlines of the other phases are 2 s, too. */
const DEADLINE_MS = 2_000;
/** A generous bound for a busy machine, but still far below the default of `clientStallMs`. */
const LATEST_MS = 15_000;
const TRICKLE_MS = 100;
const CUTS = 'holdfast_connections_cut_total ';

const REASONS: Readonly<Record<string, RegExp>> = {
  handshake: /no complete TLS handshake within 2000 ms/,
  hello: /no complete handshake within 2000 ms/,
  headers: /no complete HTTP headers within 2000 ms/,
  body: /sent only part of a request, and made no progress for 2000 ms/,
  response: /does not read its responses: \d+ bytes .* 2000 ms/,
  idle: /idle for 2000 ms/,
  closing: /still open 2000 ms after/,
};

const COMMON = {
  electionTimeoutMs: 1_000,
  serviceLimits: {
    clientStallMs: DEADLINE_MS,
    clientIdleMs: DEADLINE_MS,
    maxBacklogBytes: 2 ** 29,
  },
};
const SETUPS: readonly Setup[] = [
  { ...COMMON, hasTls: true, page: 'own' },
  { ...COMMON, hasTls: true, page: 'node' },
  { ...COMMON, hasTls: false, page: 'own' },
  { ...COMMON, hasTls: false, page: 'node' },
];

/** A half-open client learns of the end only when it writes, from the other side's reset. */
function isReset(socket: Socket): boolean {
  if (!socket.destroyed) socket.resume().write('x');
  return socket.destroyed;
}

/** Each case has an address of its own, by which the log names it. */
async function run(
  cluster: SmallCluster,
  one: Case,
  socket: Socket,
  begunAt: number,
): Promise<void> {
  const from = socket.localAddress!;
  socket.write(one.sends);
  const { trickles } = one;
  const trickle = setInterval(() => {
    if (trickles !== undefined) socket.write(trickles);
  }, TRICKLE_MS);
  try {
    const isLogged = (line: string): boolean =>
      line.includes(from) && REASONS[one.phase]!.test(line);
    await until(`the log line of ${one.name}`, () => cluster.leader.log.some(isLogged), {
      withinMs: 30_000,
    });
    const tookMs = performance.now() - begunAt;
    assert.ok(tookMs >= DEADLINE_MS && tookMs < LATEST_MS, `${one.name}: cut after ${tookMs} ms`);
    await until(`the end of ${one.name}`, () => isReset(socket), { withinMs: 30_000 });
  } finally {
    clearInterval(trickle);
  }
}

for (const setup of IS_LONG ? SETUPS : SETUPS.slice(0, 1)) {
  const where = `${setup.hasTls ? 'with' : 'without'} TLS, page on port '${setup.page}'`;
  test(`[CONN-1] [CONN-2] each phase is counted, ends and is logged, ${where}`, async () => {
    await using cluster = await SmallCluster.start(setup);
    const cases = casesFor(setup);
    await cluster.survives(async () => {
      const before = (await cluster.leader.report()).peaks;
      const runs: Promise<void>[] = [];
      // One handshake after another, or some would miss their deadline on a busy machine.
      for (const [i, one] of cases.entries()) {
        const begunAt = performance.now();
        const socket = await cluster.dial({ ...one, from: `127.0.0.${100 + i}` });
        runs.push(run(cluster, one, socket, begunAt));
      }
      await Promise.all(runs);
      const { peaks } = await cluster.leader.report();
      const expected = new Map<string, number>();
      for (const { protocol, phase } of cases) {
        const labels = `${protocol} ${phase}`;
        expected.set(labels, (expected.get(labels) ?? 0) + 1);
        assert.ok(peaks[`holdfast_connections ${labels}`]! > 0, `${labels} is counted`);
      }
      const cuts = Object.entries(peaks)
        .filter(([key]) => key.startsWith(CUTS))
        .map(([key, count]) => [key.slice(CUTS.length), count - (before[key] ?? 0)] as const);
      assert.deepEqual(new Map(cuts), expected);
    });
  });
}
