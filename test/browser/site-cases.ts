/** `npm run test:site`: the manual's site as `npm run docs` serves it, in a real browser. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import type { BrowserContextOptions, Page } from 'playwright-core';
import { browser, shows } from './browser.ts';

const SERVER_LIMIT_MS = 540_000;
const WIDE = { viewport: { width: 1400, height: 1000 } };
const NARROW = { viewport: { width: 375, height: 740 } };

// Under a path, as on GitHub Pages, where a link that ignores the path is dead.
const server = spawn(process.execPath, ['site/main.mjs', '--port', '0'], {
  env: { ...process.env, SITE_BASE: '/holdfast' },
  stdio: ['ignore', 'pipe', 'inherit'],
  timeout: SERVER_LIMIT_MS,
});
after(() => server.kill());
const home = await printedAddress();

async function printedAddress(): Promise<string> {
  for await (const line of createInterface({ input: server.stdout })) {
    const address = /^The manual is at (http:\/\/127\.0\.0\.1:\S+)/.exec(line)?.[1];
    if (address !== undefined) return address;
  }
  throw new Error('the site was not built');
}

/** Opens the home page. Fails at any error of a page, and at any request to another host. */
async function onSite(options: BrowserContextOptions, use: (page: Page) => Promise<void>) {
  await using context = await browser.newContext(options);
  const faults: string[] = [];
  await context.route(
    ({ href }) => !href.startsWith(home),
    async (route) => {
      faults.push(`requests ${route.request().url()}`);
      await route.abort();
    },
  );
  const page = await context.newPage();
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('console', (line) => line.type() === 'error' && faults.push(line.text()));
  await page.goto(home, { waitUntil: 'networkidle' });
  await use(page);
  assert.deepEqual(faults, []);
}

const screenshot = (page: Page, name: string) =>
  page.screenshot({ path: `site/.build/screenshots/${name}.png`, animations: 'disabled' });

/** Runs in the browser. Follows every link and image of the site, from its home page on. */
async function crawl(start: string): Promise<{ reached: string[]; dead: string[] }> {
  const documents = new Map<string, Document | undefined>();
  const sourceOf = new Map([[start, start]]);
  const dead: string[] = [];
  for (const [link, source] of sourceOf) {
    const [file = '', anchor] = link.split('#');
    if (!documents.has(file)) {
      const response = await fetch(file).catch(() => Response.error());
      const parsed = new DOMParser().parseFromString(await response.text(), 'text/html');
      documents.set(file, response.ok ? parsed : undefined);
      for (const element of Array.from(parsed.querySelectorAll('a[href], img'))) {
        const target = new URL(element.getAttribute('href') ?? element.getAttribute('src')!, file);
        if (target.origin === location.origin) sourceOf.set(target.href, file);
      }
    }
    const found = documents.get(file);
    if (!found || (anchor && !found.getElementById(decodeURIComponent(anchor)))) {
      dead.push(`${source}: ${link}`);
    }
  }
  return { reached: [...documents.keys()], dead };
}

test('every link leads to a page and a heading, and every guide is reached', () =>
  onSite(WIDE, async (page) => {
    await screenshot(page, 'home');
    const { reached, dead } = await page.evaluate(crawl, home);
    assert.deepEqual(dead, []);
    const missed = readdirSync('docs', { recursive: true, encoding: 'utf8' })
      .filter((path) => /^(developers|operators|reference)\/.*\.md$/.test(path))
      .filter((path) => !reached.includes(`${home}docs/${path.replace(/md$/, 'html')}`));
    assert.deepEqual(missed, []);
  }));

test('the first result of a search is the page for the task', () =>
  onSite(WIDE, async (page) => {
    for (const [words, name, title] of [
      ['job in Next.js', 'nextjs', 'Next.js'],
      ['mutex', 'locks', 'Use locks'],
      ['nextjs', 'nextjs', 'Next.js'],
      ['debounce', 'debounce', 'Debounce'],
      ['payment lock', 'locks', 'Use locks'],
      ['unit test', 'testing', 'Unit test'],
      ['deploy with backups', 'production', 'Deploy to production'],
    ] as const) {
      await page.getByRole('button', { name: 'Search' }).click();
      await page.locator('#localsearch-input').fill(words);
      const first = page.locator(`.results li:first-child a[href*="/how-to/${name}.html"]`);
      await first.waitFor();
      await screenshot(page, 'search');
      await page.keyboard.press('Enter');
      await shows(page, 'main h1', title);
    }
  }));

test('a listing can be copied, hidden comments stay hidden, and the site turns dark', () =>
  onSite({ ...WIDE, permissions: ['clipboard-read', 'clipboard-write'] }, async (page) => {
    await page.getByRole('link', { name: 'Put a lock around a payment' }).click();
    await shows(page, 'main h1', 'Use locks');
    assert.doesNotMatch(await page.locator('main').innerText(), /declare const/);
    await page.locator('button.copy').first().click();
    await page.locator('button.copied').waitFor();
    assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^async function pay/);
    await page.getByRole('switch').first().click();
    await page.locator('html.dark').waitFor();
    await screenshot(page, 'dark');
  }));

test('on a narrow screen the menu works, and pages do not scroll sideways', () =>
  onSite(NARROW, async (page) => {
    const width = () => page.evaluate(() => document.documentElement.scrollWidth);
    assert.equal(await width(), NARROW.viewport.width);
    await page.getByRole('button', { name: 'Menu' }).click();
    await screenshot(page, 'narrow-menu');
    await page.getByRole('link', { name: 'Production and backups' }).click();
    await shows(page, 'main h1', 'Deploy to production');
    await screenshot(page, 'narrow');
    assert.equal(await width(), NARROW.viewport.width);
    for (const path of ['ARCHITECTURE', 'docs/reference/configuration']) {
      await page.goto(`${home}${path}.html`);
      assert.equal(await width(), NARROW.viewport.width, path);
    }
  }));

test('llms.txt leads to the Markdown of each page', async () => {
  const text = await (await fetch(`${home}llms.txt`)).text();
  assert.match(text, /^# Holdfast\n\n> \w/);
  const links = Array.from(text.matchAll(/\]\((.+)\)$/gm), ([, path = '']) => new URL(path, home));
  assert.ok(links.length > 100, `${links.length} links`);
  for (const link of links) assert.match(await (await fetch(link)).text(), /^\s*# /, link.href);
});
