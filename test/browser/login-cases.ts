/** Logging in to the live page of a real node, in a real browser. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { browser, shows } from './browser.ts';

/** Nothing in a name is markup. */
const USER = '<b>ada</b>';

let node: HoldfastNode;

before(async () => {
  node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    http: true,
  });
  const { registry } = node;
  const { access } = registry;
  await until('the newest level', () => node.status().level?.level === NEWEST_LEVEL);
  await access.addRole('jobs');
  await access.grant('jobs', { to: ['read', 'write'], prefix: 'jobs/' });
  await access.addUser('ops', { roles: ['root'], password: 'o' });
  await access.addUser(USER, { roles: ['jobs'], password: 'a' });
  await registry.put('jobs/nightly', 'at 3');
  await registry.put('payroll/ada', 'secret');
  await access.enableAuth();
});

after(() => node.stop());

async function open(hash: string, width = 1400): Promise<Page> {
  const context = await browser.newContext({ viewport: { width, height: 800 } });
  const page = await context.newPage();
  page.setDefaultTimeout(10_000);
  await page.goto(`http://${node.address}/${hash}`);
  return page;
}

/** Logs in with the keyboard only. */
async function enter(page: Page, user: string, password: string): Promise<void> {
  await page.getByRole('form', { name: 'Log in' }).waitFor();
  await page.waitForFunction(() => document.activeElement?.id === 'login-user');
  await page.keyboard.type(user);
  await page.keyboard.press('Tab');
  await page.keyboard.type(password);
  await page.keyboard.press('Enter');
}

test('[PAGE-16] a user logs in by keyboard, and sees his own keys', async () => {
  const page = await open('#keys');
  await shows(page, 'h1', 'Log in');
  assert.equal(await page.getByRole('main').isVisible(), false);
  await enter(page, USER, 'wrong');
  await shows(page, '#login-hint', `there is no user '${USER}' with this password`);
  await page.keyboard.type('a');
  await page.keyboard.press('Enter');
  await shows(page, '#who', USER);
  await shows(page, '#sees', 'You see only what you may read: jobs/');
  await shows(page, '.row', 'jobs/');
  assert.equal(await page.locator('.row').count(), 1);
  await page.locator('.row').click();
  await page.locator('.row').filter({ hasText: 'nightly' }).click();
  await page.getByRole('textbox', { name: 'Value' }).fill('at 4');
  await page.getByRole('button', { name: 'Save' }).click();
  await shows(page, '#details', 'Saved as revision');
  await page.getByRole('tab', { name: 'Changes' }).click();
  await shows(page, '.row', 'jobs/nightly');
  assert.equal(await page.locator('.row').filter({ hasText: 'payroll' }).count(), 0);
  await page.getByRole('tab', { name: 'Locks' }).click();
  await shows(page, '#list-message', 'No lock is held.');
  await page.getByRole('tab', { name: 'Sessions' }).click();
  await shows(page, '#list-message', /lacks the permission "sessions"/);
  await node.registry.access.revoke('jobs', { to: 'read', prefix: 'jobs/' });
  await shows(page, '#details', /may not read|lacks|ROLE read/);
  await node.registry.access.grant('jobs', { to: 'read', prefix: 'jobs/' });
  await shows(page, '#details', 'jobs/nightly');
  await page.context().close();
});

test('[PAGE-16] logging out ends the login, and another user may log in', async () => {
  const page = await open('#keys', 360);
  await enter(page, 'ops', 'o');
  await shows(page, '.row', 'payroll/');
  assert.equal(await page.locator('#sees').innerText(), '');
  const width = await page.evaluate(() => document.documentElement.scrollWidth);
  assert.ok(width <= 360, `${width} px`);
  const cookies = await page.context().cookies();
  assert.deepEqual(
    cookies.map(({ httpOnly, sameSite }) => [httpOnly, sameSite]),
    [[true, 'Strict']],
  );
  await page.getByRole('button', { name: 'Log out' }).click();
  await enter(page, USER, 'a');
  await shows(page, '.row', 'jobs/');
  assert.equal(await page.locator('.row').filter({ hasText: 'payroll' }).count(), 0);
  await node.registry.access.removeUser(USER);
  await shows(page, 'h1', 'Log in');
  await page.context().close();
});
