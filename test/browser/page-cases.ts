/** `npm run test:browser`: the live page in a real browser, with made-up data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrowserContextOptions, Page } from 'playwright-core';
import { browser, shows } from './browser.ts';
import { serveMock } from './mock-server.ts';
import { busyMock, emptyMock, MINUTE_MS, put, stateAt, today, type Mock } from './mock-state.ts';

interface Opened extends AsyncDisposable {
  readonly page: Page;
  readonly mock: Mock;
  readonly url: string;
  /** Errors in the page, and its console output. */
  readonly complaints: string[];
}

async function open(
  hash = '',
  mock: Mock = busyMock(1000),
  options: BrowserContextOptions = {},
): Promise<Opened> {
  const served = await serveMock(mock);
  const context = await browser.newContext({ viewport: { width: 1400, height: 900 }, ...options });
  const page = await context.newPage();
  page.setDefaultTimeout(10_000);
  const complaints: string[] = [];
  page.on('pageerror', (error) => complaints.push(String(error.stack)));
  page.on('console', (message) => complaints.push(message.text()));
  await page.goto(served.url + hash);
  await page.getByRole('heading', { level: 1 }).filter({ hasNotText: 'Connecting' }).waitFor();
  return {
    page,
    mock,
    url: served.url,
    complaints,
    [Symbol.asyncDispose]: async () => {
      await context.close();
      await served.stop();
    },
  };
}

function clock(at: number): string {
  return new Date(at).toTimeString().slice(0, 5);
}

test('[PAGE-1] the page is one file, and loads nothing but data', async () => {
  const mock = busyMock(1000);
  const served = await serveMock(mock);
  const page = await browser.newPage();
  const paths: string[] = [];
  const complaints: string[] = [];
  page.on('request', (request) => paths.push(new URL(request.url()).pathname));
  page.on('console', (message) => complaints.push(message.text()));
  const response = await page.goto(served.url);
  await shows(page, '#grid', 'jobs/0000');
  const policy = (await response?.allHeaders())?.['content-security-policy'] ?? '';
  assert.doesNotMatch(policy, /unsafe/);
  assert.deepEqual(
    paths.filter((path) => path !== '/' && !path.startsWith('/ui/')),
    [],
  );
  const ran = await page.evaluate(() => {
    const script = document.createElement('script');
    script.textContent = 'document.title = "foreign"';
    document.body.append(script);
    return document.title;
  });
  assert.notEqual(ran, 'foreign');
  assert.match(complaints.join('\n'), /Content Security Policy/);
  await page.close();
  await served.stop();
});

test('[PAGE-2] the page says why a job does not start: a dead host has its lock', async () => {
  await using opened = await open();
  const { page } = opened;
  const note = page.getByRole('list', { name: 'Needs attention' });
  const reported =
    /nightly-report: 10 sessions wait for session 81 of nightly\.js on host db-3, pid 4711/;
  await note.getByText(reported).waitFor();
  await page.getByRole('link', { name: 'nightly-report' }).click();
  const details = page.getByRole('complementary', { name: 'Details' });
  await details.getByText(/^Held by session 81 of .*, for \d+ min; not renewed/).waitFor();
  await details.getByText(/not renewed for \d+ s, ends in \d+ s unless renewed\.$/).waitFor();
  const queue = details.getByRole('listitem').filter({ hasText: 'report.js' });
  assert.equal(await queue.count(), 10);
  assert.match(await queue.nth(0).innerText(), /next, once session 81 ends or releases it/);
  assert.match(await queue.nth(9).innerText(), /web-10, pid 909\s*for .*; behind 9 others/);
  assert.deepEqual(opened.complaints, []);
});

test('[PAGE-3] typing a time shows its locks, and what changed in its minute', async () => {
  await using opened = await open('#locks?search=nightly');
  const { page, mock } = opened;
  await shows(page, '.row', /db-3/);
  // The end of this minute is before the lock was passed on.
  const at = mock.startedAt - 9 * MINUTE_MS;
  await page.getByRole('textbox', { name: /Go to a time/ }).fill(clock(at));
  await page.keyboard.press('Enter');
  await shows(page, '.row', /import\.js on db-1, for \d+ min$/);
  await shows(page, '#details h2', `Changes until ${clock(at)}:59`);
  await page.getByRole('tab', { name: 'Changes' }).click();
  await page.locator('.row.near').first().waitFor();
  const times = await page.locator('.row > :first-child').allInnerTexts();
  assert.ok(times[0]!.startsWith(clock(at)));
  const near = await page.locator('.row.near > :first-child').allInnerTexts();
  assert.deepEqual(
    near,
    times.filter((time) => time.startsWith(clock(at))),
  );
  await page.getByRole('button', { name: 'Now' }).click();
  await page.getByRole('tab', { name: 'Locks' }).click();
  await shows(page, '.row', /worker\.js .*renewed/);
});

test('[PAGE-3] after midnight, times of the day before have their date', async () => {
  const mock = busyMock(1000, today(0, 5));
  await using opened = await open('#locks', mock);
  const { page } = opened;
  const field = page.getByRole('textbox', { name: /Go to a time/ });
  await field.fill('23:57');
  await page.keyboard.press('Enter');
  const yesterday = new Date(mock.startedAt - 10 * MINUTE_MS);
  const day = [yesterday.getFullYear(), yesterday.getMonth() + 1, yesterday.getDate()];
  const date = day.map((part) => String(part).padStart(2, '0')).join('-');
  await shows(page, '#details h2', `Changes until ${date} 23:57:59`);
  assert.equal(await field.inputValue(), `${date} 23:57:59`);
  await field.fill(`${date} 23:58`);
  await page.keyboard.press('Enter');
  await shows(page, '#details h2', `Changes until ${date} 23:58:00`);
  await field.fill('23:40');
  await page.keyboard.press('Enter');
  await shows(page, '#moment-hint', `History only goes back to ${date} 23:55:`);
});

test('[PAGE-3] the slider goes back in time, by keyboard too', async () => {
  await using opened = await open('#keys?prefix=config/flags/&open=config/flags/mail');
  const { page, mock } = opened;
  const value = page.getByRole('textbox', { name: 'Value' });
  await value.waitFor();
  const slider = page.getByRole('slider', { name: 'Time that is shown' });
  assert.equal(await slider.getAttribute('aria-valuetext'), 'now');
  await page.waitForFunction(() => {
    const { min, max } = document.querySelector<HTMLInputElement>('#slider')!;
    return Number(max) - Number(min) > 500_000;
  });
  await slider.focus();
  await page.keyboard.press('PageDown');
  await page.waitForURL(/at=/);
  const at = Date.parse(new URLSearchParams(page.url().split('?')[1]).get('at')!);
  assert.ok(at < mock.startedAt - MINUTE_MS / 2);
  const then = stateAt(mock.keys.get('config/flags/mail'), at)!.text;
  await page.waitForFunction((text) => document.querySelector('textarea')?.value === text, then);
  assert.equal(await value.getAttribute('readonly'), '');
});

test('[PAGE-4] a time that history no longer has is rejected with the earliest one', async () => {
  await using opened = await open();
  const { page } = opened;
  const field = page.getByRole('textbox', { name: /Go to a time/ });
  await field.fill('3 h ago');
  await page.keyboard.press('Enter');
  await shows(page, '#moment-hint', /History only goes back to \d\d:\d\d:\d\d/);
  await field.fill('soon');
  await page.keyboard.press('Enter');
  await shows(page, '#moment-hint', 'Type a time such as 03:12');
  await page.goto(`${opened.url}#locks?at=2020-01-01T00:00:00Z`);
  await shows(page, '#list-message', 'History no longer has that moment.');
});

test('[PAGE-5] a link shows the same view, and the back button returns', async () => {
  await using opened = await open('#sessions');
  const { page, url } = opened;
  await page.getByRole('searchbox').fill('db-3');
  await page.getByRole('row').filter({ hasText: 'nightly.js' }).click();
  await shows(page, '#details', 'holds nightly-report');
  const link = page.url();
  const other = await page.context().newPage();
  await other.goto(link);
  await shows(other, '#details', 'holds nightly-report');
  assert.equal(await other.getByRole('searchbox').inputValue(), 'db-3');
  await page.getByRole('link', { name: 'nightly-report' }).last().click();
  await shows(page, '#details', 'Held by session 81');
  await page.goBack();
  await shows(page, '#details h2', 'Session 81');
  assert.ok(link.startsWith(`${url}#sessions?`));
});

test('[PAGE-6] of 100,000 keys only those in view are in the document', async () => {
  await using opened = await open('#keys?search=/0', busyMock(100_000));
  const { page } = opened;
  await page.getByRole('row').nth(20).waitFor();
  const seen = new Set<string>();
  for (let i = 0; i < 40; i++) {
    await page.evaluate(() => scrollBy(0, 2000));
    await page.waitForFunction(() => {
      const rows = [...document.querySelectorAll('.row')];
      return rows.some((row) => row.getBoundingClientRect().bottom > innerHeight - 40);
    });
    const rows = await page.locator('.row > :first-child').allInnerTexts();
    assert.ok(rows.length < 60, `${rows.length} rows`);
    for (const row of rows) seen.add(row);
  }
  assert.ok(seen.size > 1000, `${seen.size} keys were seen`);
  const grid = page.getByRole('grid', { name: 'Keys' });
  assert.equal(await grid.getAttribute('aria-rowcount'), '-1');
});

test('[PAGE-6] a search finds the only match among 100,000 keys', async () => {
  await using opened = await open('#keys?search=099997', busyMock(100_000));
  await shows(opened.page, '.row', 'users/profiles/099997');
  await opened.page.getByRole('searchbox').fill('nowhere');
  await shows(opened.page, '#list-message', 'There are no such keys here.');
});

test('[PAGE-6] folders lead through many keys', async () => {
  await using opened = await open('#keys');
  const { page } = opened;
  await page.getByRole('row').filter({ hasText: 'jobs/' }).click();
  await page.getByRole('row').filter({ hasText: 'open/' }).click();
  await shows(page, '.row', '000001');
  await page.getByRole('button', { name: 'jobs/' }).click();
  await shows(page, '.row', 'done/');
  await page.getByRole('button', { name: 'All keys' }).click();
  await shows(page, '.row', 'users/');
});

test("[PAGE-7] users' text stays text, and hidden characters are shown", async () => {
  await using opened = await open('#keys?prefix=config/');
  const { page, complaints } = opened;
  await shows(page, '.row', 'control‹LF›‹U+202E›txt.exe');
  await page.getByRole('row').filter({ hasText: 'onerror' }).click();
  await page.waitForFunction(
    () => document.querySelector('textarea')?.value === '<script>alert(1)</script>',
  );
  await page.getByRole('tab', { name: 'Changes' }).click();
  await shows(page, '.row', '<img src=x onerror=alert(1)>');
  assert.equal(await page.locator('img, main script').count(), 0);
  assert.deepEqual(complaints, []);
});

test('[PAGE-8] a value is saved only over the one that was read', async () => {
  await using opened = await open('#keys?open=config/flags/mail');
  const { page, mock } = opened;
  const value = page.getByRole('textbox', { name: 'Value' });
  const latest = (): string | undefined =>
    stateAt(mock.keys.get('config/flags/mail'), Infinity)?.text;
  const save = page.getByRole('button', { name: 'Save' });
  await value.fill('mine');
  await save.click();
  await shows(page, '#details', 'Saved as revision');
  assert.equal(latest(), 'mine');
  await value.fill('mine again');
  put(mock, 'config/flags/mail', 'theirs');
  await shows(page, '#details', /The key was changed by deploy\.js .* while you were editing it/);
  await shows(page, '#details pre', 'theirs');
  assert.equal(await save.isDisabled(), true);
  assert.equal(await value.inputValue(), 'mine again');
  await page.getByRole('button', { name: 'Keep my text' }).click();
  await save.click();
  await shows(page, '#details', 'Saved as revision');
  assert.equal(latest(), 'mine again');
});

test('[PAGE-8] a change in the moment of saving is rejected, and nothing is lost', async () => {
  await using opened = await open('#keys?open=config/flags/mail');
  const { page, mock } = opened;
  const value = page.getByRole('textbox', { name: 'Value' });
  await value.fill('mine');
  // The page cannot know of this write, since its request is already in flight.
  await page.route('**/ui/key', async (route) => {
    if (route.request().method() === 'PUT') put(mock, 'config/flags/mail', 'theirs');
    await route.continue();
  });
  await page.getByRole('button', { name: 'Save' }).click();
  await shows(page, '#details', 'Your text is not saved');
  assert.equal(await value.inputValue(), 'mine');
  assert.equal(stateAt(mock.keys.get('config/flags/mail'), Infinity)?.text, 'theirs');
  await page.getByRole('button', { name: 'Take the new value' }).click();
  assert.equal(await value.inputValue(), 'theirs');
});

test('[PAGE-9] a key is deleted only after a question, and created anew', async () => {
  await using opened = await open('#keys?prefix=config/&open=config/empty');
  const { page, mock } = opened;
  const remove = page.getByRole('button', { name: 'Delete …' });
  await remove.click();
  const dialog = page.getByRole('dialog', { name: 'Delete config/empty?' });
  await dialog.getByRole('button', { name: 'Keep it' }).click();
  assert.notEqual(stateAt(mock.keys.get('config/empty'), Infinity), undefined);
  await remove.click();
  await dialog.getByRole('button', { name: 'Delete' }).click();
  await shows(page, '#details', 'There is no such key.');
  assert.equal(stateAt(mock.keys.get('config/empty'), Infinity), undefined);
  await page.getByRole('button', { name: 'New key' }).click();
  await page.getByRole('textbox', { name: 'Name' }).fill('config/new');
  await page.keyboard.press('Enter');
  await page.getByRole('textbox', { name: 'Value' }).fill('first');
  await page.getByRole('button', { name: 'Create the key' }).click();
  await shows(page, '.row', 'new');
  assert.equal(stateAt(mock.keys.get('config/new'), Infinity)?.text, 'first');
});

test('[PAGE-10] saving changes no byte that was not edited', async () => {
  await using opened = await open('#keys?open=config/windows');
  const { page, mock } = opened;
  const value = page.getByRole('textbox', { name: 'Value' });
  await page.waitForFunction(() => document.querySelector('textarea')?.value.startsWith('one'));
  await value.press('Control+End');
  await value.pressSequentially('three');
  await page.getByRole('button', { name: 'Save' }).click();
  await shows(page, '#details', 'Saved as revision');
  assert.equal(stateAt(mock.keys.get('config/windows'), Infinity)?.text, 'one\r\ntwo\r\nthree');
});

test('[PAGE-11] when the node stops, the page says so, and goes on when it is back', async () => {
  const mock = busyMock(1000);
  const served = await serveMock(mock);
  const page = await browser.newPage();
  await page.goto(served.url);
  await shows(page, 'h1', 'All 3 nodes are healthy');
  await served.stop();
  await shows(page, 'h1', 'Node a does not respond');
  await shows(page, '#sentence', /tries again every few seconds. The data shown is from/);
  assert.equal(await page.getByRole('link', { name: 'node b' }).count(), 1);
  assert.ok((await page.locator('.row').count()) > 5);
  const again = await serveMock(mock, served.port);
  await shows(page, 'h1', 'All 3 nodes are healthy');
  mock.lost = 'c';
  await shows(page, 'h1', 'c does not respond');
  await shows(page, '#sentence', 'If one more node fails, no writes are possible.');
  await page.close();
  await again.stop();
});

test("[PAGE-12] a missing right is reported in the node's own words", async () => {
  await using opened = await open('#keys?open=config/flags/mail');
  const { page, mock } = opened;
  mock.rejectsChange = 'To change something, connect with a client certificate.';
  const value = page.getByRole('textbox', { name: 'Value' });
  await value.fill('mine');
  await page.getByRole('button', { name: 'Save' }).click();
  await shows(page, '#details', `Not saved: ${mock.rejectsChange}`);
  assert.equal(await value.inputValue(), 'mine');
  mock.rejectsView = 'To look at this cluster, connect with a client certificate.';
  await shows(page, '#sentence', mock.rejectsView);
  assert.equal(await page.getByRole('main').isVisible(), false);
});

test('[PAGE-13] everything can be done by keyboard alone', async () => {
  await using opened = await open();
  const { page } = opened;
  await shows(page, '.row', 'jobs/0000');
  await page.keyboard.press('/');
  await page.keyboard.type('nightly');
  await shows(page, '.row', 'db-3');
  await page.keyboard.press('Escape');
  await page.keyboard.press('Enter');
  await shows(page, '#details', 'Held by session 81');
  await page.keyboard.press('Escape');
  await shows(page, '#details h2', 'Last changes');
  await page.keyboard.press('3');
  await shows(page, '.row', 'config/');
  await page.keyboard.press('l');
  const grid = page.getByRole('grid', { name: 'Keys' });
  await page.keyboard.press('End');
  const active = await grid.getAttribute('aria-activedescendant');
  assert.match((await page.locator(`#${active}`).innerText()) || '', /users\//);
  await page.keyboard.press('t');
  await page.keyboard.type('2 min ago');
  await page.keyboard.press('Enter');
  await shows(page, '#list-count', /as of \d\d:\d\d:\d\d/);
  await page.keyboard.press('Escape');
  await page.keyboard.press('n');
  await shows(page, '#list-count', /^\d+$/);
  await page.keyboard.press('?');
  await page.getByRole('dialog', { name: 'Keyboard shortcuts' }).waitFor();
});

test('[PAGE-14] on a phone nothing is too wide, and details cover the list', async () => {
  const phone = { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true };
  await using opened = await open('', busyMock(1000), phone);
  const { page } = opened;
  for (const tab of ['Sessions', 'Keys', 'Changes', 'Locks']) {
    await page.getByRole('tab', { name: tab }).tap();
    await page.locator('.row').nth(3).waitFor();
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    assert.ok(width <= 360, `${tab}: ${width} px`);
  }
  await page.locator('.row').first().tap();
  await shows(page, '#details', 'Held by session 200');
  const box = await page.locator('#details').boundingBox();
  assert.deepEqual([box?.x, box?.y, box?.width], [0, 0, 360]);
  await page.getByRole('button', { name: 'Close' }).tap();
  await page.locator('#details').waitFor({ state: 'hidden' });
});

test('[PAGE-15] an empty cluster is no error', async () => {
  await using opened = await open('', emptyMock());
  const { page, complaints } = opened;
  await shows(page, '#list-message', 'No lock is held.');
  for (const [tab, text] of [
    ['Sessions', 'No session is open.'],
    ['Keys', 'There are no keys.'],
    ['Changes', 'Nothing has changed'],
  ] as const) {
    await page.getByRole('tab', { name: tab }).click();
    await shows(page, '#list-message', text);
  }
  assert.deepEqual(complaints, []);
});
