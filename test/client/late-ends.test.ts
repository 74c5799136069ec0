/** Releases that fail at first, and sessions that open after their registry was closed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import type { ClientSession } from '../../src/client/sessions/client-session.ts';
import { Hold, type HoldHost } from '../../src/client/locks/hold.ts';
import { LockClaims } from '../../src/client/locks/lock-claims.ts';
import { OwnSession } from '../../src/client/sessions/own-session.ts';
import { NO_SESSION } from '../../src/client/calls/acting-session.ts';
import { PendingWork } from '../../src/client/time/pending-work.ts';
import { VirtualTime } from './support/virtual-time.ts';

test('[LOCK-67] a release that failed can be tried again', async () => {
  const outcomes = [new HoldfastError('timeout', 'nobody answered'), undefined];
  const claims = new LockClaims();
  const locks = {
    claims,
    work: new PendingWork(),
    fences: { granted: () => ({ addHandle: () => undefined }), leave: () => undefined },
    unlock: () => {
      const error = outcomes.shift();
      return error === undefined ? Promise.resolve() : Promise.reject(error);
    },
  };
  const claim = claims.enterNow('n', NO_SESSION.session)!;
  claim.holds();
  type Place = ConstructorParameters<typeof Hold>[3];
  const place = { name: 'n', session: 1, token: 2, mode: 'exclusive', revision: 2, held: true };
  const lock = new Hold(locks as unknown as HoldHost, NO_SESSION, claim, place as unknown as Place);
  await assert.rejects(lock.unlock(), { code: 'timeout' });
  assert.equal(claims.held().length, 1);
  await lock.unlock();
  assert.deepEqual([outcomes.length, claims.held().length], [0, 0]);
});

test('[SESS-56] a session that opens after the registry was closed is abandoned', async () => {
  let isAbandoned = false;
  const session = { isLive: false, abandon: () => void (isAbandoned = true) };
  let open: ((session: ClientSession) => void) | undefined;
  const opened = new Promise<ClientSession>((resolve) => {
    open = resolve;
  });
  const own = new OwnSession(() => opened, new VirtualTime());
  const acquired = own.acquire({ deadlineMs: 1e9, signal: undefined }).catch(() => undefined);
  await own.close(100);
  open?.(session as unknown as ClientSession);
  await opened;
  await Promise.resolve();
  assert.equal(isAbandoned, true);
  assert.equal(own.current(), undefined);
  void acquired;
});
