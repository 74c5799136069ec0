/** Locks, elections and sessions. */
import type * as hf from 'holdfast';
import { is, call, read, session, lock, withLock, locks, campaign, observe } from './options.ts';

export async function locking(one: hf.Registry): Promise<void> {
  const held: hf.Lock = await one.lock('a', lock);
  is<[string, number, number, hf.LockMode]>([held.name, held.session, held.token, held.mode]);
  await held.unlock(call);
  is<readonly number[]>(await one.withLock(['a', 'b'], async (all: hf.HeldLocks) => all.tokens));
  await one.unlock('a', { session: 1, token: 1 } satisfies hf.LockRef, call);
  is<number>(
    await one.withLock(
      'a',
      withLock,
      async (mine: hf.HeldLock) => (
        is<[string, number, number, AbortSignal]>([
          mine.name,
          mine.session,
          mine.token,
          mine.signal,
        ]),
        1
      ),
    ),
  );
  for (const place of (await one.lockQueue('a', read)) satisfies readonly hf.LockQueueEntry[])
    is<[hf.LockMode, number, boolean, boolean, Uint8Array, number, number | undefined]>([
      place.mode,
      place.permits,
      place.held,
      place.delayed,
      place.metadata,
      place.ageMs,
      place.remainingMs,
    ]);
  const page: hf.LocksPage = await one.locks(locks);
  for (const details of page.locks satisfies readonly hf.LockDetails[])
    is<
      [
        string,
        Uint8Array,
        hf.LockMode,
        number,
        number,
        readonly hf.LockQueueEntry[],
        number,
        number,
      ]
    >([
      details.name,
      details.nameBytes,
      details.mode,
      details.limit,
      details.permits,
      details.holders,
      details.held,
      details.waiting,
    ]);
  await one.breakLock('a', 1, 'why', call);
}

export async function elections(one: hf.Registry): Promise<void> {
  const election: hf.Election = one.election('a');
  const office: hf.Leadership = await election.campaign('v', campaign);
  is<[string, number, number, AbortSignal]>([
    office.name,
    office.session,
    office.token,
    office.signal,
  ]);
  await office.proclaim('v', call);
  await office.resign(call);
  const leader: hf.ElectionLeader | undefined = await election.leader(read);
  is<[Uint8Array | undefined, number | undefined, string | undefined]>([
    leader?.value,
    leader?.revision,
    leader?.text(),
  ]);
  for await (const event of election.observe(observe) satisfies AsyncIterable<hf.ElectionEvent>)
    is<number>(event.type === 'vacant' ? event.revision : event.leader.token);
}

export async function sessions(one: hf.Registry): Promise<void> {
  const mine: hf.Session = await one.openSession(session);
  is<[number, number, AbortSignal]>([mine.id, mine.ttlMs, mine.signal]);
  await mine.keepAlive(call);
  await mine.close(call);
  await one.closeSession(1, call);
  const open: readonly hf.SessionDetails[] = await one.sessions(read);
  for (const details of open)
    is<[number, number, string, number, boolean, number]>([
      details.id,
      details.ttlMs,
      details.label,
      details.sinceClusterTime,
      details.trapExits,
      details.keys,
    ]);
}
