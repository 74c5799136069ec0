import { pageScript } from '../../src/gateways/http/page-script.ts';

/** The script of a report. In the bundle, `release/rollup.config.mjs` puts in its result. */
export function reportScript(): string {
  return pageScript(new URL('./page/main.js', import.meta.url));
}
