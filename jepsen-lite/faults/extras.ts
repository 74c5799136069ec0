/**
 * Extras: optional fault types, most of which consist of several steps. Some seeds have one or more
 * of them, in addition to the faults that every run may have.
 */
import { RandomSource, randomFor } from '../simulation/random.ts';
import { isDue } from '../simulation/rotation.ts';
import { isBusySeed } from './busy.ts';

/** For each name, the share of the seeds that have it. */
const SHARES = {
  /** Links are cut, nodes are restarted or late, and disks are lost during bootstrap. */
  founding: 0.25,
  /** Another cluster of the same name is in the network, and a host moves from it to this one. */
  neighbour: 0.15,
  /** The store of a node is copied, and a second process runs on the copy. */
  copies: 0.15,
  /** Election timeouts and similar settings are changed node by node. */
  settings: 0.15,
  /** Commands fail on one replica. */
  apply: 0.15,
  /** Backups are taken, and restored as new clusters after the run. */
  restores: 0.15,
  /** Members are reinstalled. */
  reinstall: 0.15,
  /** Nodes restart at other addresses, and with other peer lists. */
  addresses: 0.15,
  /** Nodes restart with older copies of their disks, which the leader has to notice. */
  olderCopies: 0.15,
  /** Nodes restart without the journals of their stores. */
  journals: 0.1,
  /** Nodes have a small memory budget for the state, and it fills up. */
  memory: 0.1,
  /** A long command is applied over several event loop iterations, with other events in between. */
  steps: 0.3,
  /** Nodes need certificates, which are renewed. */
  certificates: 0.15,
  /** After a start, nodes apply their logs slowly, and the leader is killed meanwhile. */
  slowApplying: 0.15,
  /** A frozen process resumes after another process has taken over its store. */
  frozenOwners: 0.1,
  /** Commands that have already completed are delivered once more, late. */
  lateCommands: 0.2,
  /** The leader freezes, with its connections open, until it is replaced, or misses an election. */
  frozenLeaders: 0.1,
  /**
   * A round trip on one node's links exceeds the election timeout, yet reads on that node must
   * finish.
   */
  slowLinks: 0.1,
  /** Messages between nodes arrive again, also in later terms and after restarts. */
  lateMessages: 0.25,
  /** Responses to clients are lost or arrive twice, and clients retry their calls. */
  lostResponses: 0.25,
  /** Nodes and clients dial host names, whose lookups are slow or fail. */
  names: 0.1,
  /** Nodes are cut off. Their programs take detours, and clients use a load balancer. */
  cutOffNodes: 0.1,
  /** Each event loop iteration of some or all nodes is long. `isBusySeed` picks its seeds. */
  busy: 0,
} as const;

export type Extra = keyof typeof SHARES;

/**
 * The extras that duplicate messages and calls. They test Holdfast's own code, and they matter most
 * together with other faults.
 */
export const REPEATS: readonly Extra[] = ['lateMessages', 'lostResponses'];

/**
 * The extras that change how processes connect. They come up together, and only in seeds that also
 * choose their workloads, so that the seeds in users' tests keep their runs.
 */
const DIALING: ReadonlySet<Extra> = new Set<Extra>(['names', 'cutOffNodes']);

export const EXTRAS = Object.keys(SHARES) as readonly Extra[];

/**
 * Kinds that nodes do not survive yet. Only runs that ask for them by name have them (`simulate
 * --extras`). Remove a name once the nodes are fixed.
 */
const KNOWN_FAILING: ReadonlySet<Extra> = new Set<Extra>();

/** The extras of a seed that also chooses its workloads: each comes up at regular intervals. */
export function rotatedExtras(seed: number): readonly Extra[] {
  const due = EXTRAS.filter((extra) =>
    extra === 'busy'
      ? isBusySeed(seed)
      : isDue(seed, DIALING.has(extra) ? 'dialing' : extra, Math.floor(1 / SHARES[extra])),
  );
  return due.filter((extra) => !KNOWN_FAILING.has(extra));
}

/**
 * Draws the extras of a seed. One random number is drawn per extra, so that appending an extra does
 * not change which of the existing ones a seed gets.
 */
export function drawExtras(seed: number): readonly Extra[] {
  const dice = new RandomSource(randomFor(seed, 'extras'));
  // With this separate generator, seeds up to 7 get none of `REPEATS`. The manual and the tests
  // describe the runs of those seeds.
  const ofRepeats = new RandomSource(randomFor(seed, 'kinds of calls'));
  const drawn = EXTRAS.filter((extra) =>
    (REPEATS.includes(extra) ? ofRepeats : dice).chance(SHARES[extra]),
  );
  return drawn.filter((extra) => !KNOWN_FAILING.has(extra) && !DIALING.has(extra));
}
