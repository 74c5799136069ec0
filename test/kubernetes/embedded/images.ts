/** The releases of the service: the manual's program, and variants of it with faults. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

const PAGE = new URL('../../../../docs/operators/how-to/deploy-replicas.md', import.meta.url);
const LISTING = /```js\n([^]*?)```/.exec(readFileSync(PAGE, 'utf8'))![1]!;
const SERVES = 'const server = ';
assert.ok(
  LISTING.includes('Holdfast.service') && LISTING.includes(SERVES),
  'the listing has changed',
);

const WITHOUT_HOLDFAST = `import { createServer } from 'node:http';
createServer((_request, response) => response.end('hello')).listen(8080);
`;

const crashingAfter = (seconds: number): string =>
  `${LISTING}setTimeout(() => { throw new Error('a bug'); }, ${1_000 * seconds});\n`;

export const IMAGES: Readonly<Record<string, string>> = {
  'app:without-holdfast': WITHOUT_HOLDFAST,
  'app:1.0.0': LISTING,
  'app:1.0.1': LISTING,
  'app:crash-10': crashingAfter(10),
  'app:fails': LISTING.replace(SERVES, `throw new Error('a variable is missing');\n${SERVES}`),
};
