/** The panel of a lock on real nodes, in the window of a laptop. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shows } from './browser.ts';
import type { RealPage } from './real-page.ts';

/** Takes a lock in a new session, which outlasts a busy machine. */
async function take({ registry }: RealPage, name: string) {
  const session = await registry.openSession({ ttl: '5m' });
  return await registry.lock(name, { session, wait: '2m' });
}

async function holderOf({ registry }: RealPage, name: string): Promise<number | undefined> {
  return (await registry.lockQueue(name))[0]?.session;
}

function testTimes(real: RealPage): void {
  test("[PAGE-2] a holder's time begins when it gets the lock", async () => {
    const first = await take(real, 'waited');
    const waiting = take(real, 'waited');
    const { page } = await real.open('locks?open=waited');
    await shows(page, '#details ol li', /for ([3-9]|\d\d+) s/);
    const freedAt = Date.now();
    await first.unlock();
    const { session } = await waiting;
    await shows(page, '#details .reason', `Held by session ${session} `);
    const row = page.locator('.row').filter({ hasText: 'waited' });
    await row.and(page.locator(':not(.queue)')).waitFor();
    for (const place of [page.locator('#details .reason'), page.locator('#details ul li'), row]) {
      const text = await place.innerText();
      const seconds = Number(/for (?:under 1|(\d+)) s/.exec(text)![1] ?? 0);
      assert.ok(seconds <= (Date.now() - freedAt) / 1000 + 1, text);
    }
  });
}

function testBreaking(real: RealPage, hasLogins: boolean): void {
  test('[PAGE-20] [PAGE-23] a lock is broken after a question that names its holder', async () => {
    const { session } = await take(real, 'hangs');
    const { page, button } = await real.open('locks?open=hangs');
    const name = new RegExp(`^Break the lock hangs of session ${session} of billing on host`);
    const dialog = page.getByRole('dialog', { name });
    await button('Break …').click();
    await dialog.getByRole('button', { name: 'Keep it' }).click();
    assert.equal(await holderOf(real, 'hangs'), session);
    await button('Break …').click();
    await dialog.getByRole('textbox', { name: 'Reason' }).fill('<b>stuck</b>');
    await dialog.getByRole('button', { name: 'Break the lock' }).click();
    await shows(page, '#details', 'This lock is free.');
    assert.equal(await holderOf(real, 'hangs'), undefined);
    const lines = await real.audited('hangs', 1);
    assert.deepEqual(
      lines.map(({ request, result }) => [request, result]),
      [['breakLock', 'done']],
    );
    if (hasLogins) assert.equal(lines[0]!['user'], 'ops');
    await page.getByRole('tab', { name: 'Changes' }).click();
    const row = /broken by an operator, <b>stuck<\/b>\s*hangs\s*holder billing\s*the live page/;
    await page.locator('.row').filter({ hasText: row }).click();
    await shows(page, '#details', /By\s*the live page.*Holder\s*session \d+ of billing/);
  });

  test('[PAGE-20] a session that gets the lock during the question keeps it', async () => {
    const first = await take(real, 'passed');
    const waiting = take(real, 'passed');
    const { page, button } = await real.open('locks?open=passed');
    await button('Break …').click();
    await first.unlock();
    const { session } = await waiting;
    await shows(page, '#details .reason', `Held by session ${session} `);
    await page.getByRole('button', { name: 'Break the lock' }).click();
    await shows(page, '#details', 'Not broken: ');
    assert.equal(await holderOf(real, 'passed'), session);
  });

  if (!hasLogins) return;

  test('[PAGE-20] a user who is no operator cannot break a lock', async () => {
    await real.addUser('worker', ['read', 'lock'], 'work/');
    const { session } = await take(real, 'work/a');
    const { page, button } = await real.open('locks?open=work/a', { user: 'worker' });
    await button('Break …').click();
    await page.getByRole('button', { name: 'Break the lock' }).click();
    await shows(page, '#details', /Not broken: .*operate/);
    assert.equal(await holderOf(real, 'work/a'), session);
    const [line] = await real.audited('work/a', 1);
    assert.deepEqual([line!['user'], line!['result']], ['worker', 'denied']);
  });
}

export function testLocks(real: RealPage, hasLogins: boolean): void {
  testTimes(real);
  testBreaking(real, hasLogins);
}
