/** The tabs of state machines and jobs on the live page of a real node, in a real browser. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { defineStateMachine, Holdfast, MemoryLogStore, ofType, StateMap } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { browser, shows } from './browser.ts';

/** Nothing in a key, a value or an error is markup. */
const MARKUP = '<img src=x>';

const mails = defineStateMachine({
  name: 'mails',
  effect: ofType<string>(),
  state: () => ({ sender: 'ada', known: new StateMap<string, string>() }),
  apply({ known }, _command: 'fill', { effect, schedule }) {
    for (let i = 0; i < 60; i++) known.set(`${MARKUP} ${i}`, MARKUP);
    for (const to of ['north', MARKUP]) effect(to);
    schedule('digest', { cron: '0 2 1 1 *', timeZone: 'Europe/Berlin' }, 'fill');
  },
});

test('[SM-226] the page shows what a machine holds, and settles its dead letters', async () => {
  const options = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), http: true };
  await using node = await Holdfast.start({
    ...options,
    machines: { mails },
    log: () => undefined,
  });
  await until('the newest level', () => node.status().level?.level === NEWEST_LEVEL);
  const [failed, sent] = [new Set<string>(), [] as string[]];
  const send = (to: string): void => {
    if (failed.has(to)) return void sent.push(to);
    failed.add(to);
    throw new Error(`${to} does not respond`);
  };
  void node.machine(mails).effects(send, { attempts: 1 });
  await node.machine(mails).propose('fill');
  await using page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
  page.setDefaultTimeout(20_000);
  const press = (name: string): Promise<void> => page.getByRole('button', { name }).click();
  const items = page.locator('#details li');

  await page.goto(`http://${node.address}/`);
  await page.getByRole('tab', { name: 'Machines' }).click();
  await page.locator('.row').filter({ hasText: 'mails' }).click();
  await shows(page, '#details li', '"ada"');
  await press('known');
  await shows(page, '#details li', `${MARKUP} 49`);
  assert.equal(await items.count(), 50);
  await page.locator('#details').getByRole('button', { name: 'Next' }).click();
  await shows(page, '#details li', `${MARKUP} 59`);
  assert.equal(await items.count(), 10);
  await press('Timers');
  await shows(page, '#details li', '0 2 1 1 * Europe/Berlin, fires');

  await press('Dead letters');
  await shows(page, '#details li', `${MARKUP} does not respond`);
  assert.equal(await page.locator('img').count(), 0);
  await items.filter({ hasText: 'north' }).getByRole('button', { name: 'Retry' }).click();
  await items.filter({ hasText: 'north' }).waitFor({ state: 'detached' });
  await press('Discard …');
  await press('Delete');
  await shows(page, '#details', /is discarded\. There are none\./);
  assert.deepEqual(sent, ['north']);
});

test('[JOB-42] the page shows queues and schedules, and settles their dead letters', async () => {
  const options = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), http: true };
  await using node = await Holdfast.start({ ...options, log: () => undefined });
  await using page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
  page.setDefaultTimeout(20_000);
  const press = (name: string): Promise<void> => page.getByRole('button', { name }).click();
  const [tab, items] = [page.getByRole('tab', { name: 'Jobs' }), page.locator('#details li')];
  await page.goto(`http://${node.address}/`);
  await shows(page, '#nodes', 'a');
  await tab.waitFor({ state: 'hidden' });

  const [failed, sent] = [new Set<string>(), [] as string[]];
  const queue = node.jobs.queue<string>('mails');
  const send = (to: string): void => {
    if (failed.has(to)) return void sent.push(to);
    failed.add(to);
    throw new Error(`${to} does not respond`);
  };
  queue.work(send, { attempts: 1, onError: () => undefined });
  node.jobs.cron('report', '0 2 1 1 *', () => undefined);
  for (const to of ['north', MARKUP]) await queue.add(to);
  for (let i = 0; i < 60; i++) await queue.add(`later ${i}`, { delay: '1h' });
  await node.jobs.runNow('report');
  await tab.click();
  await shows(page, '#rows', /report\s*0 2 1 1 \*\s*in \d.*(?:ago|now)/s);
  await shows(page, '#rows', /mails\s*60\s*0\s*2/);
  await page.locator('.row').filter({ hasText: 'mails' }).click();
  await shows(page, '#details li', `${MARKUP} does not respond`);
  assert.equal(await page.locator('img').count(), 0);
  await items.filter({ hasText: 'north' }).getByRole('button', { name: 'Retry' }).click();
  await items.filter({ hasText: 'north' }).waitFor({ state: 'detached' });
  await press('Discard …');
  await press('Delete');
  await shows(page, '#details', /is discarded\. There are none\./);
  assert.deepEqual(sent, ['north']);

  await press('Waiting');
  await shows(page, '#details li', 'later 49');
  assert.equal(await items.count(), 50);
  await page.locator('#details').getByRole('button', { name: 'Next' }).click();
  await shows(page, '#details li', 'later 59');
  assert.equal(await items.count(), 10);
});

test('[JOB-46] the page shows the data, result and stack of a job as text', async () => {
  const options = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), http: true };
  await using node = await Holdfast.start({ ...options, log: () => undefined });
  await using page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
  page.setDefaultTimeout(20_000);
  const markup = '<img src=x onerror=document.title=1></code><script>document.title=1</script>';
  const queue = node.jobs.queue<string>('mails');
  const send = (data: string): string => {
    if (data.startsWith('good')) return `result ${markup}`;
    throw Object.assign(new Error('no'), { stack: `Error: no\n    at ${markup}\u202e\n    at b` });
  };
  queue.work(send, { attempts: 1, keep: { done: '1h' }, onError: () => undefined });
  for (const kind of ['good', 'bad']) await queue.add(`${kind} ${markup}`, { key: kind + markup });
  await page.goto(`http://${node.address}/`);
  await page.getByRole('tab', { name: 'Jobs' }).click();
  await page.locator('.row').filter({ hasText: 'mails' }).click();
  const injected = page.locator('#details img, #details script');
  await shows(page, '#details li', `"bad ${markup}"`);
  assert.equal(
    await page.locator('#details .stack').innerText(),
    `Error: no\n    at ${markup}‹U+202E›\n    at b`,
  );
  assert.equal(await injected.count(), 0);
  await page.getByRole('button', { name: 'Done' }).click();
  await shows(page, '#details li', `Result: "result ${markup}"`);
  await shows(page, '#details li', `key good${markup}`);
  assert.doesNotMatch(await page.locator('#details li').innerText(), /failed attempt|Retry/);
  assert.equal(await injected.count(), 0);
  assert.notEqual(await page.title(), '1');
});
