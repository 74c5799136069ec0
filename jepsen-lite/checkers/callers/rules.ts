/** The rules for holds, as the programs see them. */
import type { Operation } from '../../history/operation.ts';
import type { Contradiction, Rule } from '../rules.ts';
import type { Guarded } from './records.ts';
import { hasOutput, outlastsStop, type CallerHold, type HoldsView, type Seen } from './view.ts';

const NS_PER_MS = 1e6;
/** In a healed cluster, the signal of a broken lock aborts within this time. */
export const BREAK_NOTICED_MS = 500;

function nameOf({ take, by, token }: CallerHold): string {
  return `${take.f} of caller ${by.caller} in ${by.program} (token ${token})`;
}

export function msText(ns: number): string {
  return `${Math.round(ns / NS_PER_MS)} ms`;
}

export function first<T>(
  items: readonly T[],
  check: (item: T) => Contradiction | undefined,
): Contradiction | undefined {
  for (const item of items) {
    const contradiction = check(item);
    if (contradiction !== undefined) return contradiction;
  }
  return undefined;
}

/** The grant that returned first among those of the key with a higher token. */
function successorOf({ holds }: HoldsView, key: string, token: number): CallerHold | undefined {
  let next: CallerHold | undefined;
  for (const one of holds) {
    if (one.key !== key || one.token <= token) continue;
    if (next === undefined || one.take.return! < next.take.return!) next = one;
  }
  return next;
}

function overlap(one: Seen, other: Seen): boolean {
  if (one.looks.length === 0 || other.looks.length === 0) return false;
  const [a, b] = [one.looks, other.looks];
  return a[0]!.call < b.at(-1)!.call && b[0]!.call < a.at(-1)!.call;
}

/**
 * No signal is seen unaborted once a later holder has the lock, unless its lock was broken. A pause
 * is no excuse: the first look after it must show the loss.
 */
export const oneHolder: Rule<HoldsView> = (view) =>
  first(view.holds, (hold) => {
    const { key, token, by, looks, broken } = hold;
    const twin = view.holds.find(
      (one) => one.key === key && one.token === token && one.by !== by && overlap(one, hold),
    );
    const other = twin ?? successorOf(view, key, token);
    if (other === undefined) return undefined;
    const grantedNs = other.take.return!;
    const look = looks.find(({ call }) => call > grantedNs);
    if (look === undefined || (!twin && (broken?.call ?? Infinity) <= grantedNs)) return undefined;
    const message = `two holders of ${key}: the signal of ${nameOf(hold)} had not aborted`;
    return {
      message: `${message} ${msText(look.call - grantedNs)} after the grant to ${nameOf(other)}`,
      operations: [hold.take, other.take, look],
    };
  });

/** Whether the hold's program may have released the lock, rather than leave it to expire. */
function mayBeReleased(hold: CallerHold): boolean {
  const { lost, end, stop, delayMs } = hold;
  if (stop !== undefined && stop.call <= (lost?.call ?? Infinity)) return !outlastsStop(hold);
  if (end === undefined) return false;
  // Once a session's TTL has run out, only a lock-delay is left to wait for.
  return lost === undefined || (lost.output === 'session-expired' && delayMs === 0);
}

/** A lock that was neither released nor broken passes on only after its TTL and its delay. */
export const delaysAreKept: Rule<HoldsView> = (view, { driftShare }) =>
  first(view.holds, (hold) => {
    const { key, token, by, delayMs, broken } = hold;
    const look = hold.looks.at(-1);
    if (look === undefined || mayBeReleased(hold)) return undefined;
    const next = successorOf(view, key, token);
    if (next === undefined || (broken?.call ?? Infinity) <= next.take.return!) return undefined;
    const nsPerMs = NS_PER_MS * (1 - driftShare);
    const openNs = Math.max(look.call, by.beganNs + by.ttlMs * nsPerMs);
    const earlyNs = openNs + delayMs * nsPerMs - next.take.return!;
    if (earlyNs <= 0) return undefined;
    const message = `${key} passed to ${nameOf(next)} ${msText(earlyNs)} before the TTL and`;
    return {
      message: `${message} the delay of ${nameOf(hold)} had run out, which was not released`,
      operations: [hold.take, look, ...(hold.lost ? [hold.lost] : []), next.take],
    };
  });

/** In a healed cluster, a holder soon learns that its lock was broken. */
export const breaksAreNoticed: Rule<HoldsView> = (view) => {
  const healedNs = view.named('healed')[0]?.call ?? Infinity;
  return first(view.holds, (hold) => {
    const { broken, take, looks } = hold;
    if (broken?.type !== 'ok' || broken.call < healedNs || take.f === 'putLock') return undefined;
    const look = looks.find(({ call }) => call > broken.return! + BREAK_NOTICED_MS * NS_PER_MS);
    if (look === undefined) return undefined;
    const message = `the signal of ${nameOf(hold)} had not aborted ${BREAK_NOTICED_MS} ms`;
    return { message: `${message} after its lock was broken`, operations: [take, broken, look] };
  });
};

/** No other write lies between the read and the put of a `count`. */
export const noLostUpdate: Rule<HoldsView> = (view) =>
  first(view.writes, (write) => {
    const { read, caller } = write.value as Guarded;
    if (read === undefined || write.output === read + 1) return undefined;
    const versions = `read version ${read} of ${write.key}, and wrote ${write.output as number}`;
    return { message: `an update was lost: caller ${caller} ${versions}`, operations: [write] };
  });

/** The cluster rejects a write that a former holder makes after the grant to a later one. */
export const formerHoldersAreFenced: Rule<HoldsView> = (view) =>
  first(view.writes, (write) => {
    const { caller, token } = write.value as Guarded;
    const next = successorOf(view, write.key!, token);
    if (next === undefined || next.take.return! >= write.call) return undefined;
    const message = `${write.key} was changed by the ${write.f} of its former holder`;
    return {
      message: `${message}, caller ${caller} (token ${token}), after the grant to ${nameOf(next)}`,
      operations: [next.take, write],
    };
  });

const numberOf = ({ output }: Operation): number => output as number;

/** The acknowledged writes of one client have rising revisions, in the order of their calls. */
export const writesKeepOrder: Rule<HoldsView> = (view) => {
  const writes = view.named('unawaited').filter(hasOutput);
  const last = new Map<unknown, Operation>();
  return first(
    writes.toSorted((a, b) => numberOf(a) - numberOf(b)),
    (write) => {
      const before = last.get(write.value);
      last.set(write.value, write);
      if (before === undefined || before.revision! < write.revision!) return undefined;
      const [early, late] = [before, write].map((one) => {
        return `write ${numberOf(one)} at revision ${one.revision}`;
      });
      const message = `the writes of ${write.value as string} took effect out of order`;
      return { message: `${message}: ${early}, ${late}`, operations: [before, write] };
    },
  );
};

/** A term has one leader, whose signal aborts before another node leads a later term. */
export const oneLeader: Rule<HoldsView> = ({ leads }) =>
  first(leads, (one) => {
    const { node, term, looks } = one;
    const twin = leads.find((other) => other.term === term && other.node !== node);
    if (twin !== undefined) {
      const message = `${node} and ${twin.node} both led term ${term}`;
      return { message, operations: [one.lead, twin.lead] };
    }
    const next = leads.find((other) => other.term > term);
    // The only voter has no deadline, and may start again before its dead Worker is noticed.
    if (next === undefined || next.node === node) return undefined;
    const late = looks.find(({ call }) => call > next.lead.call);
    if (late === undefined) return undefined;
    const message = `the program of ${node} led term ${term} ${msText(late.call - next.lead.call)}`;
    return {
      message: `${message} after ${next.node} had begun to lead term ${next.term}`,
      operations: [one.lead, next.lead, late],
    };
  });

/** In a healed cluster, `stop` and `close` leave no lock and no queue entry. */
export const nothingIsLeft: Rule<HoldsView> = (view) =>
  first(view.named('left'), (left) => {
    const sessions = left.output as readonly number[];
    if (sessions.length === 0) return undefined;
    const message = `${left.value as string} has stopped, but the queue of ${left.key} still has`;
    return { message: `${message} session ${sessions.join(', ')}`, operations: [left] };
  });

/** No function begins beyond its own limit, or beside one with a limit of 1. */
export const limitsAreKept: Rule<HoldsView> = ({ sections }) =>
  first(sections, ({ begin, token, limit }) => {
    const holders = sections.filter((one) => {
      const isEarlier = one.begin.key === begin.key && one.token < token;
      return isEarlier && (one.looks.at(-1)?.call ?? 0) > begin.call;
    });
    if (holders.length < limit && holders.every((one) => one.limit > 1)) return undefined;
    const others = `holders with the limits ${holders.map((one) => one.limit).join(', ')}`;
    return {
      message: `a function with the limit ${limit} got ${begin.key} beside ${others}`,
      operations: [...holders.map((one) => one.begin), begin],
    };
  });

/** Lists in opposite orders do not deadlock, and different limits do not conflict. */
export const competitorsSucceed: Rule<HoldsView> = (view) => {
  const failed = view.named('competed').find(({ output }) => output === false);
  return (
    failed && {
      message: `all is healed, but withLock of ${failed.key} failed`,
      operations: [failed],
    }
  );
};
