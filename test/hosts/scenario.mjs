/** Runs one scenario in the namespaces that `main.mjs` has made. */
import { deployRepeatedly } from './deploys.mjs';
import { KINDS } from './kinds.mjs';
import { openPlatform } from './platform.mjs';
import { checkWarnings } from './warnings.mjs';

const [name, directory] = process.argv.slice(2);
const kind = KINDS[name];
openPlatform(directory, kind?.dns);
await (kind === undefined ? checkWarnings() : deployRepeatedly(kind));
process.exit(0);
