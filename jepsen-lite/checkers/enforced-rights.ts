/**
 * Checks that a node never reverts to older permissions, token expiries or quotas under any fault.
 * A probe is a query of one node, and has that node as its `key`.
 */
import { isDeepStrictEqual } from 'node:util';
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { ruleChecker, type Rule } from './rules.ts';
import { byCall, endOf, fieldOf, numberOf } from './values.ts';
import type { Checker } from './verdict.ts';

const NS_PER_MS = 1e6;
/**
 * How long after its expiry a token may still be accepted. Leaders write the date to the log only
 * once it is off by 100 ms, and clocks drift meanwhile.
 */
const DATE_TOLERANCE_MS = 250;

interface Probes {
  /** Returns the successful operations that have one of these names, sorted by call time. */
  named(...names: readonly string[]): readonly Operation[];
}

function viewOf(history: readonly Operation[]): Probes {
  const done = byCall(history.filter(({ type }) => type === 'ok'));
  return { named: (...names) => done.filter(({ f }) => names.includes(f)) };
}

/**
 * Identifies the probed node and how often its disk was rolled back; undefined if a rollback
 * overlapped the probe.
 */
function diskOf({ key, value, output }: Operation): string | undefined {
  const rollbacks = numberOf(value, 'rollbacks');
  return rollbacks === numberOf(output, 'rollbacks') ? `${key} ${rollbacks}` : undefined;
}

/**
 * Whether `later` saw older permissions than `earlier`. False if access was still open at
 * `earlier`, since all revisions of the permissions then allow the same.
 */
function goesBack(earlier: Operation, later: Operation): boolean {
  if (endOf(earlier) > later.call || fieldOf(earlier.output, 'isOpen') !== false) return false;
  if (later.f === 'guest-read') return true;
  return numberOf(later.output, 'at')! < numberOf(earlier.output, 'at')!;
}

/**
 * No node reverts to older permissions. Assumes that one client probes each node sequentially, and
 * that closed access is never reopened.
 */
const neverBack: Rule<Probes> = (probes) => {
  const latest = new Map<string, Operation>();
  for (const probe of probes.named('enforced-rights', 'guest-read')) {
    const disk = diskOf(probe);
    if (disk === undefined) continue;
    const earlier = latest.get(disk);
    if (earlier !== undefined && goesBack(earlier, probe)) {
      const calls = `${describeOperation(probe)} came after ${describeOperation(earlier)}`;
      const message = `the rights that ${probe.key} enforces went back: ${calls}`;
      return { message, operations: [earlier, probe] };
    }
    if (probe.f === 'enforced-rights') latest.set(disk, probe);
  }
  return undefined;
};

const tokensEnd: Rule<Probes> = (probes) => {
  const created = new Map(
    probes.named('create-token').map((one) => [numberOf(one.output, 'token'), one]),
  );
  for (const use of probes.named('use-token')) {
    const creation = created.get(numberOf(use.value, 'token'));
    if (creation === undefined) continue;
    const ageMs = (use.call - endOf(creation)) / NS_PER_MS;
    const lateMs = ageMs - numberOf(creation.value, 'lifetimeMs')!;
    if (lateMs <= DATE_TOLERANCE_MS) continue;
    const late = `${use.key} accepted a token at least ${Math.floor(lateMs)} ms after its end`;
    return { message: `${late}: ${describeOperation(use)}`, operations: [creation, use] };
  }
  return undefined;
};

const quotasHold: Rule<Probes> = (probes) => {
  const over = probes.named('count-quota').find(({ value, output }) => {
    return (output as number) > numberOf(value, 'maxKeys')!;
  });
  const message = over && `more keys are stored than the quota allows: ${describeOperation(over)}`;
  return message === undefined ? undefined : { message, operations: [over!] };
};

const restoresKeepRights: Rule<Probes> = (probes) => {
  const changed = probes.named('restore').find((one) => !isDeepStrictEqual(one.value, one.output));
  if (changed === undefined) return undefined;
  const what = 'a restored cluster has other rights than its backup';
  return { message: `${what}: ${describeOperation(changed)}`, operations: [changed] };
};

export const enforcedRights: Checker = ruleChecker({
  name: 'enforced-rights',
  promise: 'the rights that a node enforces never go back, tokens end on time, and quotas hold',
  view: viewOf,
  takes: 'two probes of the rights that a node enforces',
  couldFail: (probes) => probes.named('enforced-rights').length > 1,
  rules: [neverBack, tokensEnd, quotasHold, restoresKeepRights],
  counts: (probes) => ({
    probes: probes.named('enforced-rights').length,
    tokens: probes.named('create-token').length,
    quotas: probes.named('count-quota').length,
    restores: probes.named('restore').length,
  }),
});
