/** The editor of keys on real nodes, in the window of a laptop. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../support/until.ts';
import { shows } from './browser.ts';
import { holds, type RealPage, type View } from './real-page.ts';

const HOUR_MS = 3_600_000;

/** Writes the value 100 to a key, and opens it in its folder. */
async function openKey(real: RealPage, key: string, options: { ttl?: string } = {}): Promise<View> {
  await real.registry.put(key, '100', options);
  const view = await real.open(`keys?prefix=${key.replace(/[^/]*$/, '')}&open=${key}`);
  await holds(view.value, '100');
  return view;
}

async function textOf({ registry }: RealPage, key: string): Promise<string | undefined> {
  return (await registry.get(key))?.text();
}

function testEditing(real: RealPage): void {
  test('[PAGE-8] Undo after a conflict shows the present value, and follows the key', async () => {
    const { page, value, button } = await openKey(real, 'undo');
    await value.fill('120');
    await real.registry.put('undo', '250');
    await shows(page, '#details', 'while you were editing it');
    await button('Undo').click();
    assert.equal(await value.inputValue(), '250');
    await real.registry.put('undo', '300');
    await holds(value, '300');
  });

  test('[PAGE-18] typed text stays when another key is opened, and leaving asks', async () => {
    await real.registry.put('drafts/other', 'x');
    const { page, value, button } = await openKey(real, 'drafts/mine');
    await value.fill('typed');
    await page.locator('.row').filter({ hasText: 'other' }).click();
    await holds(value, 'x');
    await shows(page, '#details', 'Unsaved edits: drafts/mine');
    const asked = page.waitForEvent('dialog').then((dialog) => dialog.dismiss());
    await Promise.all([asked, page.evaluate(() => location.reload())]);
    await page.getByRole('link', { name: 'drafts/mine' }).click();
    await holds(value, 'typed');
    await button('Save').click();
    await shows(page, '#details', 'Saved as revision');
    assert.equal(await textOf(real, 'drafts/mine'), 'typed');
  });

  test('[PAGE-18] text that is typed during a save stays, and is not called saved', async () => {
    const { page, value, button } = await openKey(real, 'slow');
    await page.route('**/ui/key', async (route) => {
      await value.fill('sent, and more');
      await route.continue();
    });
    await value.fill('sent');
    await button('Save').click();
    await shows(page, '#details', 'version 2');
    assert.equal(await textOf(real, 'slow'), 'sent');
    assert.equal(await value.inputValue(), 'sent, and more');
    assert.equal(await page.locator('.notice').innerText(), '');
    await page.unrouteAll();
    await button('Save').click();
    await shows(page, '#details', 'Saved as revision');
    assert.equal(await textOf(real, 'slow'), 'sent, and more');
  });

  test('[PAGE-18] "Saved" goes with the next edit', async () => {
    const { page, value, button } = await openKey(real, 'again');
    await value.fill('1');
    await button('Save').click();
    await shows(page, '#details', 'Saved as revision');
    await value.press('2');
    assert.equal(await page.locator('.notice').innerText(), '');
  });

  test('[PAGE-9] a value that is written during the question is not deleted', async () => {
    const { page, value, button } = await openKey(real, 'order');
    await button('Delete …').click();
    await real.registry.put('order', 'paid');
    await holds(page.locator('textarea'), 'paid');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await shows(page, '#details', 'Not deleted: the key has changed');
    assert.equal(await textOf(real, 'order'), 'paid');
    assert.equal(await value.inputValue(), 'paid');
  });
}

function testTtls(real: RealPage, hasLogins: boolean): void {
  const ttlOf = async (key: string): Promise<number | undefined> =>
    (await real.registry.get(key))!.ttlMs;

  test('[PAGE-19] a key that expires during an edit is created with its TTL again', async () => {
    const { page, value, ttl, button } = await openKey(real, 'ban', { ttl: '1h' });
    await value.fill('longer');
    await real.registry.expire('ban', '1s');
    await shows(page, '#details', 'The key has expired or was deleted');
    await button('Keep my text').click();
    assert.equal(await ttl.inputValue(), '1h');
    await button('Create the key').click();
    await shows(page, '#details', 'Saved as revision');
    assert.ok((await ttlOf('ban'))! > HOUR_MS / 2);
  });

  test('[PAGE-19] a TTL is set, kept and removed, and each write is audited', async () => {
    const { page, value, ttl, button } = await openKey(real, 'code');
    const save = async (): Promise<void> => {
      await button('Save').click();
      await shows(page, '#details', 'Saved as revision');
      await holds(ttl, '');
    };
    await ttl.fill('soon');
    await button('Save').click();
    await shows(page, '#details', /Not saved: .*soon/);
    await ttl.fill('2h');
    await save();
    await shows(page, '#details', /Expires\s*in/);
    await value.fill('101');
    await save();
    assert.ok((await ttlOf('code'))! > HOUR_MS);
    await ttl.fill('none');
    await save();
    assert.deepEqual([await textOf(real, 'code'), await ttlOf('code')], ['101', undefined]);
    const lines = await real.audited('code', 3);
    assert.deepEqual(new Set(lines.map(({ result }) => result)), new Set(['done']));
    if (hasLogins) assert.deepEqual(new Set(lines.map(({ user }) => user)), new Set(['ops']));
  });

  if (!hasLogins) return;

  test('[PAGE-19] a user who may only read cannot change a TTL', async () => {
    await real.addUser('reader', ['read'], 'read/');
    await real.registry.put('read/ban', '100', { ttl: '1h' });
    const { page, ttl, button } = await real.open('keys?open=read/ban', { user: 'reader' });
    await ttl.fill('none');
    await button('Save').click();
    await shows(page, '#details', /Not saved: .*reader/);
    assert.notEqual(await ttlOf('read/ban'), undefined);
    const [line] = await real.audited('read/ban', 1);
    assert.deepEqual([line!['user'], line!['result']], ['reader', 'denied']);
  });
}

function testViews(real: RealPage): void {
  test('[PAGE-21] an opened editor is in view, and that of a new key has the focus', async () => {
    await real.registry.put('view/a', '100');
    const { page, value, ttl, button } = await real.open('keys?prefix=view/');
    const isInView = async (name: string): Promise<boolean> => {
      const bar = (await page.locator('#bar').boundingBox())!;
      const [first, last] = [(await value.boundingBox())!, (await button(name).boundingBox())!];
      return first.y >= bar.y + bar.height && last.y + last.height <= 800;
    };
    await page.locator('#nodes tr').nth(2).waitFor();
    await page.locator('.row').click();
    await holds(value, '100');
    await until('the editor is in view', () => isInView('Save'));
    await button('Close').click();
    await page.evaluate(() => scrollTo(0, 0));
    await page.getByRole('button', { name: 'New key' }).click();
    await page.getByRole('textbox', { name: 'Name' }).fill('view/new');
    await page.keyboard.press('Enter');
    await page.keyboard.type('1');
    assert.equal(await value.inputValue(), '1');
    await until('the new editor is in view', () => isInView('Create the key'));
    await ttl.fill('1h');
    await button('Create the key').click();
    await shows(page, '#details', 'Saved as revision');
    const record = await real.registry.get('view/new');
    assert.equal(record?.text(), '1');
    assert.ok(record.ttlMs! > HOUR_MS / 2);
  });

  test('[PAGE-22] search results follow their keys, and the writes of the page', async () => {
    await real.registry.put('found/a', 'old a');
    await real.registry.put('found/b', 'old b');
    const { page, value, button } = await real.open('keys?search=found');
    const row = (key: string) => page.locator('.row').filter({ hasText: key });
    // With the page's clock stopped, the search is never due again.
    await page.clock.setFixedTime(Date.now());
    await row('found/a').click();
    await value.fill('new a');
    await button('Save').click();
    await shows(page, '.row', 'new a');
    await real.registry.put('found/b', 'new b');
    await shows(page, '.row', 'new b');
    await real.registry.delete('found/b');
    await row('found/b').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'New key' }).click();
    await page.getByRole('textbox', { name: 'Name' }).fill('found/c');
    await page.keyboard.press('Enter');
    await button('Create the key').click();
    await row('found/c').waitFor();
  });

  test('[PAGE-23] an edit keeps the owner of a key, and is named as that of the page', async () => {
    const { session } = await real.registry.put('owned', '100', { ephemeral: true });
    const { page, value, ttl, button } = await real.open('keys?open=owned');
    await value.fill('edited');
    await ttl.fill('1h');
    await button('Save').click();
    await shows(page, '#details', /By\s*the live page.*version 2/);
    const record = await real.registry.get('owned');
    assert.deepEqual([record?.text(), record?.session], ['edited', session]);
    assert.ok(record!.ttlMs! > HOUR_MS / 2);
    await page.getByRole('tab', { name: 'Changes' }).click();
    await page
      .locator('.row')
      .filter({ hasText: /owned.*edited.*the live page/ })
      .click();
    await shows(page, '#details', /By\s*the live page.*Owner\s*session \d+ of billing/);
  });
}

/** Deletes a key on the leader's page while the followers are paused, and returns the notice. */
async function deleteWithoutQuorum(real: RealPage, key: string): Promise<string> {
  await real.registry.put(key, '100');
  const node = await real.leader();
  const followers = real.cluster.ids.filter((id) => id !== node);
  const { page, button } = await real.open(`keys?open=${key}`, { node });
  await button('Delete …').click();
  try {
    for (const id of followers) await real.cluster.signal(id, 'SIGSTOP');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    return await page.locator('.notice p').innerText();
  } finally {
    for (const id of followers) await real.cluster.signal(id, 'SIGCONT');
    await page.close();
  }
}

function testOutage(real: RealPage): void {
  test('[PAGE-17] a delete without a quorum has an unknown outcome', async () => {
    // A leader that has stepped down before the delete arrives rejects it for certain.
    for (let round = 1; round <= 5; round++) {
      const notice = await deleteWithoutQuorum(real, `outage-${round}`);
      if (notice.startsWith('It is unknown whether the key was deleted')) return;
      assert.match(notice, /^Not deleted: /);
      assert.equal(await textOf(real, `outage-${round}`), '100');
    }
    assert.fail('no delete had an unknown outcome');
  });
}

export function testEditor(real: RealPage, hasLogins: boolean): void {
  testEditing(real);
  testTtls(real, hasLogins);
  testViews(real);
  testOutage(real);
}
