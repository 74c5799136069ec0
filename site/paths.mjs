/** Where the site's sources and results are. */
import { join } from 'node:path';

export const SITE = import.meta.dirname;
export const ROOT = join(SITE, '..');
/** The copies of the pages that the generator reads. */
export const STAGE = join(SITE, '.build', 'pages');
export const OUTPUT = join(SITE, '.build', 'html');
/** The path under which the site is published, such as `/holdfast/`. */
export const BASE = `/${process.env.SITE_BASE ?? ''}/`.replaceAll(/\/+/g, '/');
