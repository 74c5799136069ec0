/**
 * Lock holders that need their whole TTL. Each renews its session late, gets some responses late,
 * and then stops renewing while another session waits for the lock. Only simulated nodes run it.
 */
import type { Session } from '../../src/client/index.ts';
import { lock } from '../checkers/lock.ts';
import { sessions } from '../checkers/sessions.ts';
import type { ProgramContext } from './holds/programs.ts';
import { isHeld, take, type LockTerms } from './lock-rounds.ts';
import { below, pick } from './random-choice.ts';
import { closeSession, openSession, renew } from './session-use.ts';
import type { CreateWorkload } from './workload.ts';

/** It is short, so that many sessions expire in a run. */
const TTL_MS = 600;
const TERMS: readonly LockTerms[] = [{}, { lockDelay: TTL_MS / 2 }];
const MAX_RENEWALS = 2;
/** The range of the time before a renewal, as shares of the TTL. */
const RENEWS_AFTER = { least: 0.2, most: 0.9 };
/** The share of renewals whose response is delayed, and that delay. */
const LATE = { share: 0.5, outageMs: TTL_MS / 3 };
const WAIT_MS = 5_000;
const MAX_PAUSE_MS = 100;

export const renewalsWorkload: CreateWorkload = () => {
  let rounds = 0;
  const round = (context: ProgramContext): Promise<void> =>
    outlive(context, `renewals/${rounds++}`);
  return {
    name: 'renewals',
    promise: 'a session lasts for its TTL from each renewal, and its holder relies on it no longer',
    trustsClocks: true,
    checkers: [lock, sessions],
    async run(context) {
      while (!context.stopped()) {
        await round(context as ProgramContext);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    finish: (context) => round(context as ProgramContext),
  };
};

/** Lets one session hold a lock until it expires, and another one take the lock then. */
async function outlive(context: ProgramContext, key: string): Promise<void> {
  const heir = await openSession(context, { keepAlive: true });
  if (heir === undefined) return;
  const holder = await openSession(context, { keepAlive: false, ttlMs: TTL_MS });
  const held = holder && (await take(context, key, holder, pick(context, TERMS), { try: true }));
  if (holder !== undefined && held !== undefined) {
    await Promise.all([inherit(context, key, heir, holder), renewLate(context, holder)]);
  }
  await closeSession(context, heir);
}

/** Waits for the lock, and then records whether its former holder still relies on it. */
async function inherit(context: ProgramContext, key: string, heir: Session, holder: Session) {
  if ((await take(context, key, heir, {}, { wait: WAIT_MS })) === undefined) return;
  // Two holds that meet in one moment do not overlap.
  await context.pause(1);
  await isHeld(context, key, holder);
}

async function renewLate(context: ProgramContext, session: Session): Promise<void> {
  const { least, most } = RENEWS_AFTER;
  const { programs } = context;
  for (let left = below(context, MAX_RENEWALS + 1); left > 0; left--) {
    await context.pause(TTL_MS * (least + context.random() * (most - least)));
    const renewing = (): Promise<boolean> => renew(context, session);
    const isRenewed =
      context.random() < LATE.share
        ? await programs.interrupting({ type: 'late', outageMs: LATE.outageMs }, renewing)
        : await renewing();
    if (!isRenewed) return;
  }
}
