/** Rules on lock holders that exclude each other, and on their tokens. */
import { describeOperation } from '../history/describe.ts';
import type { Hold } from './holds.ts';
import type { Contradiction, Rule } from './rules.ts';

/** The holds of one lock (see `holds.ts`), in the order in which their grants returned. */
export type Holds = readonly Hold[];

const NS_PER_MS = 1e6;

/** Conflicting holds overlap at most by the allowed clock skew. */
export const noOverlap: Rule<Holds> = (holds, { skewNs }) => {
  const active = new Set<Hold>();
  for (const hold of holds) {
    for (const one of active) if (one.toNs - skewNs <= hold.fromNs) active.delete(one);
    const others = [...active].filter((one) => one.holder !== hold.holder);
    const conflict = conflictOf(hold, others);
    if (conflict !== undefined) return conflict;
    active.add(hold);
  }
  return undefined;
};

function conflictOf(hold: Hold, others: readonly Hold[]): Contradiction | undefined {
  if (hold.mode === 'semaphore' && others.every(({ mode }) => mode === 'semaphore')) {
    return tooMany(hold, others);
  }
  const other = others.find((one) => isAlone(hold) || isAlone(one));
  if (other === undefined) return undefined;
  const overlap = (Math.min(hold.toNs, other.toNs) - hold.fromNs) / NS_PER_MS;
  const message =
    `${describeOperation(hold.grant)} was granted while the holder by ` +
    `${describeOperation(other.grant)} still acted on it` +
    (overlap > 0 ? `: both did for ${overlap.toFixed(3)} ms` : '');
  return { message, operations: evidenceOf([other, hold]) };
}

/** After a holder has detected that it lost the lock, its lock-delay keeps other sessions out. */
export const keepsDelay: Rule<Holds> = (holds, { skewNs, driftShare }) => {
  for (const lost of holds) {
    if (lost.delayNs === 0 || lost.end?.f !== 'lost') continue;
    const heldNs = Math.max(lost.toNs, lost.openNs);
    const leastNs = lost.fromNs + (heldNs - lost.fromNs + lost.delayNs) * (1 - driftShare) - skewNs;
    const next = holds.find((one) => one.fromNs > lost.toNs && one.holder !== lost.holder);
    if (next === undefined || next.fromNs >= leastNs) continue;
    const afterMs = ((next.fromNs - heldNs) / NS_PER_MS).toFixed(3);
    const message =
      `${describeOperation(next.grant)} was granted ${afterMs} ms after the last moment at which ` +
      `the holder by ${describeOperation(lost.grant)} certainly had its session, ` +
      `within its lock-delay of ${lost.delayNs / NS_PER_MS} ms`;
    return { message, operations: evidenceOf([lost, next]) };
  }
  return undefined;
};

function isAlone({ mode }: Hold): boolean {
  return mode !== 'shared';
}

function tooMany(hold: Hold, others: Holds): Contradiction | undefined {
  const taken = others.reduce((sum, { permits }) => sum + permits, hold.permits);
  if (taken <= hold.limit) return undefined;
  const message =
    `${describeOperation(hold.grant)} was granted while other holders acted on theirs, ` +
    `so that ${taken} permits of ${hold.limit} were held`;
  return { message, operations: evidenceOf([...others, hold]) };
}

function evidenceOf(holds: Holds): Contradiction['operations'] {
  return holds.flatMap(({ grant, end }) => (end === undefined ? [grant] : [grant, end]));
}

/**
 * A lock that was requested after another grant had returned gets a greater token than that grant.
 */
export const tokensGrow: Rule<Holds> = (holds, { skewNs }) => {
  const all = holds.filter((one) => one.token !== undefined);
  let highest: Hold | undefined;
  let ended = 0;
  for (const hold of all.toSorted((a, b) => a.askedNs - b.askedNs)) {
    // Finds the highest token among the holds that were granted before `hold` was requested.
    while (ended < all.length && all[ended]!.fromNs + skewNs < hold.askedNs) {
      const one = all[ended++]!;
      if (highest === undefined || one.token! > highest.token!) highest = one;
    }
    if (highest === undefined || hold.token! > highest.token!) continue;
    return goesBack(highest, hold);
  }
  return undefined;
};

function goesBack(before: Hold, hold: Hold): Contradiction {
  const message =
    `${describeOperation(hold.grant)} got token ${hold.token}, ` +
    `though token ${before.token} had been given before by ${describeOperation(before.grant)}`;
  return { message, operations: [before.grant, hold.grant] };
}

/** Exclusive holds are granted in the order of their tokens, which is the order of arrival. */
export const grantedInOrder: Rule<Holds> = (holds, { skewNs }) => {
  let before: Hold | undefined;
  for (const hold of holds) {
    if (hold.mode !== 'exclusive' || hold.token === undefined) continue;
    if (before !== undefined && hold.token < before.token!) {
      if (hold.fromNs - before.fromNs > skewNs) return goesBack(before, hold);
    }
    if (before === undefined || hold.token > before.token!) before = hold;
  }
  return undefined;
};

/** Two grants have the same token only if they belong to the same holder. */
export const tokensAreUnique: Rule<Holds> = (holds) => {
  const seen = new Map<number, Hold>();
  for (const hold of holds) {
    if (hold.token === undefined) continue;
    const other = seen.get(hold.token);
    if (other !== undefined && other.holder !== hold.holder) {
      const [a, b] = [describeOperation(other.grant), describeOperation(hold.grant)];
      const message = `${a} and ${b} were given the same token, ${hold.token}`;
      return { message, operations: [other.grant, hold.grant] };
    }
    seen.set(hold.token, hold);
  }
  return undefined;
};
