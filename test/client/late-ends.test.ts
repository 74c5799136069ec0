/** Releases that fail at first, and sessions that open after their registry was closed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClientSession } from '../../src/client/sessions/client-session.ts';
import { OwnSession } from '../../src/client/sessions/own-session.ts';
import { harness } from './support/harness.ts';
import { VirtualTime } from './support/virtual-time.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

test('[LOCK-67] a release that failed can be tried again', async () => {
  const { time, cluster, registry } = harness();
  const held = async (): Promise<number> => (await time.until(registry.lockQueue('n'))).length;
  const lock = await time.until(registry.lock('n'));
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'lost' : 'served' });
  await assert.rejects(time.until(lock.unlock({ timeout: 100 })), { code: 'timeout' });
  assert.equal(await held(), 1);
  cluster.fateOf = () => ({ type: 'served' });
  await time.until(lock.unlock());
  assert.equal(await held(), 0);
});

test('[SESS-56] a session that opens after the registry was closed is abandoned', async () => {
  let isAbandoned = false;
  const session = { isLive: false, abandon: () => void (isAbandoned = true) };
  let open: ((session: ClientSession) => void) | undefined;
  const opened = new Promise<ClientSession>((resolve) => {
    open = resolve;
  });
  const own = new OwnSession(() => opened);
  const acquired = own.acquire(fixedDeadline(new VirtualTime(), 1e9)).catch(() => undefined);
  await own.close(100);
  open?.(session as unknown as ClientSession);
  await opened;
  await Promise.resolve();
  assert.equal(isAbandoned, true);
  assert.equal(own.current(), undefined);
  void acquired;
});
