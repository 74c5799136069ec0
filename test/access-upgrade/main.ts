/** A child process of `npm run test:upgrade`. It takes a release, and sends its findings. */
import { buildOf } from '../upgrade/builds.ts';
import { RELEASES } from '../upgrade/releases.ts';
import { closeAccess } from './close-access.ts';

const release = RELEASES.find(({ version }) => version === process.argv[2]);
if (release === undefined) throw new Error(`there is no release ${process.argv[2]}`);
await closeAccess(buildOf(release, 'packed'), (finding) => process.send?.(finding));
process.disconnect?.();
