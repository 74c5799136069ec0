/** Decides at a start whether a service's variables can outlast the next deploy of its host. */
import { HoldfastError } from '../../base/index.ts';
import type { Host } from './host.ts';

export const HOSTS = 'See docs/reference/hosts.md';
const ANY_HOST =
  'For a single machine, set HOLDFAST_DISCOVER=local, and HOLDFAST_DATA to a folder or volume ' +
  'that a deploy keeps. For several, set HOLDFAST_DISCOVER=dns:NAME:7400, HOLDFAST_SECRET, ' +
  'and HOLDFAST_DATA to a volume for each. For a cluster elsewhere, set HOLDFAST_ENDPOINTS';
const SEPARATE = 'have its own locks, and run every job';

/** Where the processes of one machine keep their data. */
export interface LocalPlace {
  readonly path: string;
  readonly lacksVolume: boolean;
  readonly hasBackups: boolean;
  /** Whether this process is the main program of a container. */
  readonly isContainer: boolean;
}

/**
 * Call it if no variable or option chooses a mode.
 * @throws HoldfastError `invalid-argument` in production
 */
export function checkDevelopment({ needsMode, deployedOn: platform }: Host): void {
  if (needsMode === undefined) return;
  const rule = `this process runs ${needsMode}, so set HOLDFAST_DISCOVER or HOLDFAST_ENDPOINTS`;
  const harm = `Otherwise each machine or container would ${SEPARATE}`;
  const remedy = platform?.remedy ?? ANY_HOST;
  throw new HoldfastError('invalid-argument', `${rule}. ${harm}. ${remedy}. ${HOSTS}`);
}

/** What this host does to the data or locks of one machine. */
export interface LocalRisk {
  /** See `Place`. */
  readonly loss?: string;
  readonly warning?: string | undefined;
}

/** @throws HoldfastError `invalid-argument` where a deploy would wait forever for the backups */
export function checkLocal({ deployedOn: platform }: Host, place: LocalPlace): LocalRisk {
  const { path, lacksVolume, hasBackups, isContainer } = place;
  if (platform === undefined && !isContainer) return {};
  const { name, local, remedy = ANY_HOST } = platform ?? {};
  const advice = `${remedy}. ${HOSTS}`;
  if (local === 'never' || (local === 'with-disk' && lacksVolume)) {
    const where = local === 'never' ? name : `${name} without a disk at ${path}`;
    const why = 'a deploy runs the new instance beside the old one, and the two share no folder';
    if (hasBackups) {
      const rule = `HOLDFAST_DISCOVER=local cannot work on ${where}: ${why}`;
      const harm = "The new one would wait for the old one's backups, and never be ready";
      throw new HoldfastError('invalid-argument', `${rule}. ${harm}. ${advice}`);
    }
    const rule = `HOLDFAST_DISCOVER=local suits only a cache on ${where}: ${why}`;
    return { loss: `${rule}. Each instance would begin empty, ${SEPARATE}. ${advice}` };
  }
  const warning = oneInstance(platform, place);
  if (!lacksVolume) return { warning };
  const harm = hasBackups
    ? 'a crash loses the writes since the last backup'
    : 'they end with this container';
  const loss = `the data in ${path} are on no volume, so ${harm}. ${advice}`;
  return { loss, warning: hasBackups ? warning : undefined };
}

function oneInstance(platform: Host['deployedOn'], place: LocalPlace): string | undefined {
  const { path, lacksVolume, hasBackups } = place;
  const { name, local } = platform ?? {};
  const move = 'Replicas get these data only from backups that were saved with their secret';
  if (!lacksVolume && local !== 'one-instance') {
    if (hasBackups || platform === undefined) return undefined;
    const rule = `${name} runs no second instance with a volume, and ${path} has no backups`;
    return `${rule}. ${move}: set HOLDFAST_BACKUPS and HOLDFAST_SECRET. ${HOSTS}`;
  }
  const rule = 'holds here only for one instance, which a deploy stops before it starts the next';
  const harm = hasBackups ? 'wait for this one, and never be ready' : SEPARATE;
  return `HOLDFAST_DISCOVER=local ${rule}. A second instance would ${harm}. ${move}. ${HOSTS}`;
}
