/** How a node keeps the cost of checking passwords small. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PasswordCache } from '../../src/server/auth/password-cache.ts';
import { SerialQueue } from '../../src/server/auth/serial-queue.ts';

test('[HTTP-35] one password is hashed at a time, and few wait', async () => {
  const turns = new SerialQueue(2);
  const ends: (() => void)[] = [];
  const work = (): Promise<void> => new Promise((resolve) => ends.push(resolve));
  const all = [1, 2, 3].map(() => turns.take(work));
  await assert.rejects(turns.take(work), { code: 'overloaded' });
  for (const [done, one] of all.entries()) {
    await new Promise(setImmediate);
    assert.equal(ends.length, done + 1);
    ends[done]!();
    await one;
  }
  const failed = turns.take(() => Promise.reject(new Error('no memory')));
  const next = turns.take(() => Promise.resolve('next'));
  await assert.rejects(failed, /no memory/);
  assert.equal(await next, 'next');
});

test('[HTTP-35] a right password is hashed once, until its login ends', async () => {
  const known = new PasswordCache<number>();
  let checks = 0;
  let ended = 0;
  const find = async (password: string): Promise<number> => {
    const check = (): Promise<number> => {
      checks += 1;
      return password === 'right' ? Promise.resolve(checks) : Promise.reject(new Error('wrong'));
    };
    const asked = { name: 'ada', password };
    return await (
      await known.find(asked, check, (login) => login > ended)
    ).found;
  };
  assert.deepEqual(await Promise.all([find('right'), find('right')]), [1, 1]);
  await assert.rejects(find('wrong'), /wrong/);
  await assert.rejects(find('wrong'), /wrong/);
  assert.equal(checks, 3);
  assert.equal(await find('right'), 1);
  // The password was changed, and then changed back.
  ended = 1;
  assert.equal(await find('right'), 4);
});
