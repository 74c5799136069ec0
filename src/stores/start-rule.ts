/**
 * Decides whether a start has its data: it opens them, moves them, begins without any, or is
 * rejected. A service, `Holdfast.start` and `holdfast serve` ask before each step that could change
 * something, with what they have found by then. These functions are pure.
 */
import { HoldfastError, isRestoredFrom } from '../base/index.ts';
import type { DurableKind } from '../log-store/data-directory.ts';
import type { StoreLocation } from '../log-store/store-location.ts';
import { currentStore, describeStore, type DirectoryView } from './directory-view.ts';
import { MANUAL, obstacleToGiven, obstacleToNamed, planNamed } from './store-plan.ts';
import type { GivenStore, StorePlan } from './store-plan.ts';
import type { Use } from './use-mark.ts';

/** What a start is. */
export interface Start {
  /** The name, if it is a service. */
  readonly service?: string;
  readonly stage?: 'production' | 'test' | undefined;
  /** The name of a built-in store, or one that the program gives. */
  readonly store?: DurableKind | GivenStore | 'memory' | undefined;
  /** When the process started. Of two that name different stores, the newer decides. */
  readonly startedAt?: number;
  /** Whether it is a script that another process may serve, so that it runs no node. */
  readonly isGuest?: boolean;
  /** Whether other replicas, or a person's command, give an empty store its data. */
  readonly isReplica?: boolean;
  readonly hasBackups?: boolean;
  readonly mayLoseData?: boolean;
  /** The digest of the backup that `restore` names. */
  readonly restore?: string | undefined;
}

/** Where the data directory is. */
export interface Place {
  readonly path: string;
  /** Whether production has no data there, and it depends on the working directory or release. */
  readonly isNewAndWanders?: boolean;
  /** The volume that it should be on, if that seems not to be mounted. */
  readonly missingVolume?: string | undefined;
  /** Says why its data end with this container or command, and what to do. */
  readonly loss?: string | undefined;
}

/** What the folder, the store and the backups record. A part that is unknown is left out. */
export interface Found {
  readonly place?: Place | undefined;
  /** The marks of those who have run on the folder or the store, or run there now. */
  readonly uses?: readonly Use[];
  /** The process that would serve this one. */
  readonly holder?: { readonly pid: number; readonly hasBackups?: boolean };
  /** The clusters whose data the store and the backups have, by their place. */
  readonly clusters?: readonly { readonly place: string; readonly id: string }[];
  /** The address of the backups, if production has used them. */
  readonly liveBackups?: string | undefined;
  /** The address of the backups, if they have data and the store has none. */
  readonly beginsFrom?: string | undefined;
  /** A store with data at nearly the path of the given one. */
  readonly beside?: StoreLocation | undefined;
  readonly folder?: DirectoryView;
}

/** Returns the cause and the remedy, if it rejects the start. */
type Rule = (start: Start, found: Found) => string | undefined;

const MAY_LOSE = 'HOLDFAST_MAY_LOSE_DATA=true';

const lastingPlace: Rule = ({ stage, mayLoseData, hasBackups }, { place }) => {
  if (place === undefined || stage !== 'production' || mayLoseData === true) return undefined;
  const { path, loss, missingVolume, isNewAndWanders } = place;
  if (loss !== undefined) return `${loss}. To accept that loss, set ${MAY_LOSE}`;
  if (missingVolume !== undefined) {
    return (
      `HOLDFAST_DATA is ${path}, but ${missingVolume} is missing or not mounted, so the data ` +
      'would begin anew on another disk. Mount that volume. If it is an ordinary folder, create ' +
      `it first: mkdir -p ${missingVolume}`
    );
  }
  if (isNewAndWanders !== true || hasBackups === true) return undefined;
  return (
    `production has no data in ${path}, and does not begin there, since that path depends ` +
    'on the working directory or the release. Set HOLDFAST_DATA, or `data`, to the full path of ' +
    'a folder that a deploy keeps. If an earlier release has data, move its folder there'
  );
};

const ownService: Rule = ({ service }, { uses = [] }) => {
  const other = uses.find((use) => service && use.service && use.service !== service);
  if (other === undefined) return undefined;
  return (
    `${other.place} has the data of the service ${other.service}: give each its own \`data\`. ` +
    `If you have renamed it to ${service}, stop its processes, and delete ${other.file}`
  );
};

const noTestOnLiveData: Rule = ({ stage, service }, { uses = [], liveBackups }) => {
  if (stage !== 'test') return undefined;
  const rule = 'this process is a test (NODE_ENV=test, or `node --test`), and production has used';
  if (liveBackups !== undefined) {
    return `${rule} the backups in ${liveBackups}: unset HOLDFAST_BACKUPS, or give it its own`;
  }
  const live = uses.find(({ isOfProduction }) => isOfProduction);
  if (live === undefined) return undefined;
  const remedy =
    service === undefined
      ? 'Give the test a MemoryLogStore, or a store in a temporary folder'
      : 'Unset HOLDFAST_DISCOVER, HOLDFAST_DATA and HOLDFAST_BACKUPS, and give `store` a name or ' +
        'a function: the test then gets a temporary folder';
  return `${rule} ${live.place}. ${remedy}. If these data are a copy, delete ${live.file}`;
};

/** A replica without data may join a cluster. The backups' gate keeps it from beginning one. */
const restoredData: Rule = ({ restore, isReplica }, { clusters = [], beginsFrom }) => {
  if (restore === undefined) return undefined;
  const other = clusters.find(({ id }) => !isRestoredFrom(id, restore));
  if (other === undefined && (beginsFrom === undefined || isReplica)) return undefined;
  const fact = other
    ? `${other.place} has data that do not come from`
    : `${beginsFrom} has later data than`;
  return (
    `${fact} the backup in \`restore\` (HOLDFAST_RESTORE). ` +
    'To go on with those data, remove `restore`. For a drill, give it an empty HOLDFAST_DATA ' +
    'and HOLDFAST_DISCOVER=local, and unset HOLDFAST_BACKUPS. To replace them, see ' +
    'docs/operators/how-to/backup.md'
  );
};

/** Only the process that holds the store of one machine saves backups. */
const sameBackups: Rule = ({ hasBackups, isGuest, isReplica, mayLoseData }, found) => {
  const { holder, uses = [] } = found;
  if (hasBackups === true) {
    if (holder?.hasBackups !== false) return undefined;
    return (
      `this process has \`backups\`, but process ${holder.pid} holds the store without, so none ` +
      'would be saved. Stop all processes of the service, and start them with HOLDFAST_BACKUPS'
    );
  }
  const saved = uses.find((use) => use.hasBackups);
  if (saved === undefined || isGuest || isReplica || mayLoseData) return undefined;
  return (
    `${saved.place} has run with \`backups\`, and this process would save none. Set ` +
    `HOLDFAST_BACKUPS again. To turn backups off, stop all processes, start once with ` +
    `${MAY_LOSE}, and delete the old backups`
  );
};

const noStoreBeside: Rule = ({ store }, { beside }) => {
  if (typeof store !== 'object' || !store.isEmpty || beside === undefined) return undefined;
  return (
    `${describeStore(store)} is empty, but ${describeStore(beside)} has data. Copy them with ` +
    `copyLogStore, as in ${MANUAL}. To begin empty, or from the other nodes, move that store away`
  );
};

const storeOfFolder: Rule = (start, { folder }) => {
  if (folder === undefined) return undefined;
  const { store, startedAt = 0 } = start;
  const isOnlyCopy = start.isReplica !== true && start.hasBackups !== true;
  if (typeof store === 'object') return obstacleToGiven(folder, store, isOnlyCopy);
  if (store !== 'memory') return obstacleToNamed(folder, store, startedAt, isOnlyCopy);
  const current = currentStore(folder);
  if (current === undefined) return undefined;
  return (
    `the memory store would begin empty, but ${describeStore(current)} has data. Start with ` +
    `--store ${current.kind}, or without --data and HOLDFAST_DATA`
  );
};

const RULES: readonly Rule[] = [
  noTestOnLiveData,
  ownService,
  lastingPlace,
  restoredData,
  sameBackups,
  noStoreBeside,
  storeOfFolder,
];

/** @throws HoldfastError `configuration-mismatch` if the start is rejected */
export function admit(start: Start, found: Found): StorePlan {
  for (const rule of RULES) {
    const text = rule(start, found);
    if (text !== undefined) throw new HoldfastError('configuration-mismatch', text);
  }
  const { store, startedAt = 0 } = start;
  if (typeof store === 'object') return { type: store.isEmpty ? 'begin' : 'open' };
  if (store === 'memory') return { type: 'begin' };
  return found.folder === undefined ? { type: 'open' } : planNamed(found.folder, store, startedAt);
}
