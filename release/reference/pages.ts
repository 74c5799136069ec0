import { apiPages } from './api-pages.ts';
import { cliPage } from './cli-page.ts';
import type { Page } from './page.ts';
import { readPublicApi } from './public-api.ts';
import { configurationPage } from './setting-tables.ts';

/** Generates the pages of `docs/reference` that follow from the code. */
export async function referencePages(): Promise<Page[]> {
  const api = readPublicApi();
  const pages = [...(await apiPages(api)), await cliPage(), configurationPage(api)];
  return pages.map(({ file, text }) => ({ file, text: `${text}\n` }));
}
