/** `npm run docs:reference`: writes the generated pages of `docs/reference`, and the surface. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { referencePages } from './pages.ts';
import { SURFACE_FILE, surfaceText } from './surface.ts';

const ROOT = 'docs/reference';

const pages = await referencePages();
// Removes the pages of entries that the package no longer has.
rmSync(join(ROOT, 'api'), { recursive: true, force: true });
mkdirSync(join(ROOT, 'api'), { recursive: true });
for (const { file, text } of pages) writeFileSync(join(ROOT, file), text);
writeFileSync(SURFACE_FILE, await surfaceText());
console.log(
  `${pages.length} pages are written to ${ROOT}, and the public names to ${SURFACE_FILE}`,
);
