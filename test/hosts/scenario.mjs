/** Runs one scenario in the namespaces that `main.mjs` has made. */
import { CHECKS } from './checks.mjs';
import { deployRepeatedly } from './deploys.mjs';
import { KINDS } from './kinds.mjs';
import { openPlatform } from './platform.mjs';

const [name, directory] = process.argv.slice(2);
const kind = KINDS[name];
openPlatform(directory, (kind ?? CHECKS[name]).dns);
await (kind === undefined ? CHECKS[name].run() : deployRepeatedly(kind));
process.exit(0);
