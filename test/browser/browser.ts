/** The browser that the tests of one file share. */
import { after } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { startBrowser } from './chromium.ts';

export const browser: Browser = await startBrowser();
after(async () => await browser.close());

/** Waits until the page shows the text, since it follows the cluster with a delay. */
export async function shows(page: Page, selector: string, text: string | RegExp): Promise<void> {
  await page.locator(selector).filter({ hasText: text }).first().waitFor();
}
