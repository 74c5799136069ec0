/**
 * Bundles the modules of the live page into `dist/src/gateways/http/page/joined.js`, as part of the
 * build. See `src/gateways/http/page/joined.d.ts`.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

const page = new URL('../../../dist/src/gateways/http/page/', import.meta.url);
const { pageScript } = await import(new URL('../page-script.js', page).href);
const text = `export const SCRIPT = ${JSON.stringify(pageScript(new URL('main.js', page)))};\n`;
const joined = new URL('joined.js', page);
// Keep the modification time of an unchanged file, for tools that check it.
if (!existsSync(joined) || readFileSync(joined, 'utf8') !== text) writeFileSync(joined, text);
