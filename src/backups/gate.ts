/**
 * Decides whether a process with a storage of backups may begin to serve. Whoever does first
 * creates the next epoch. Discovery can delay that, but never suffices. The table is in
 * docs/internals/decisions/automatic-backups.md.
 */
import { wasRecoveredFrom } from '../base/index.ts';
import type { GateView, Yield } from '../replica/index.ts';
import type { CopySign } from './context.ts';
import { isOtherEnvironment } from './record.ts';
import type { OwnerRecord, PlatformEnvironment, Start } from './record.ts';
import {
  hasEnded,
  hasFinalWith,
  isBehind,
  isHeldElsewhere,
  isKept,
  isMisplaced,
  isOutdated,
  isRestoredBeside,
  isSavedFinally,
  isUnservedSince,
  lastOwner,
  newestOwner,
  ownerIdentifier,
  recordOf,
  type Log,
  type Look,
} from './standing.ts';
import type { Tenancy } from './tenancy.ts';

/** The owner's silence before another process claims the storage. */
export const SILENCE_MS = { leader: 20_000, empty: 30_000 } as const;
/** A living owner's record changes sooner. */
const LIVING_MS = 15_000;

export interface Candidate extends GateView, PlatformEnvironment {
  /** Undefined exactly if `node` is `none`. */
  readonly log: Log | undefined;
  /** Its last claim, until it has served on that. A claim that has lapsed is never fresh again. */
  readonly claim: { readonly id: string; readonly isFresh: boolean } | undefined;
  /** The identifiers of its secrets. */
  readonly secrets: readonly string[];
  /** The option: the identifier of a secret, environment or cluster whose storage it may take. */
  readonly adopts: string | undefined;
  /** See `BackupSettings` for these four. */
  readonly rank: number;
  readonly mayTakeAnyRank: boolean;
  readonly isPreview: boolean;
  readonly copySign: CopySign | undefined;
  readonly tenancy: Tenancy['type'];
  /** False for fixed peers, which only a person stops. */
  readonly mayYield: boolean;
}

/** Why a storage is not this process's to take. */
const OUTSIDERS = ['restored', 'secret', 'environment', 'preview', 'drill', 'development'] as const;
export type Outsider = (typeof OUTSIDERS)[number];

export type WaitReason =
  | 'storage'
  | 'owner'
  | 'two-clusters'
  | Outsider
  | 'deposed'
  | 'election'
  | 'survivor'
  | 'init'
  | 'revert';

export type Decision =
  /** `ended`: the final backup of a node that stops exists already. */
  | { readonly type: 'resume' | 'begin' | 'ended' }
  /** Resume, although another cluster may keep the storage. */
  | { readonly type: 'bypass' }
  /** Asks for one conditional write, and another look. */
  | { readonly type: 'claim'; readonly start: Start }
  | { readonly type: 'wait'; readonly reason: WaitReason }
  | { readonly type: 'fail'; readonly reason: Outsider }
  | Yield;

const RESUME: Decision = { type: 'resume' };
/** A spare whose cluster has ended becomes a new replica, which may begin the next one. */
const FORGET: Yield = {
  type: 'yield',
  successor: '',
  saves: false,
  discards: true,
  isReverted: false,
};
const wait = (reason: WaitReason): Decision => ({ type: 'wait', reason });
const claim = (start: Start): Decision => ({ type: 'claim', start });

/** @param look `failed` if the storage has not worked for some seconds */
export function decide(look: Look | 'failed', own: Candidate): Decision {
  const { node, log, peers } = own;
  const opens = peers.running === 'none' ? RESUME : wait('election');
  if (look === 'failed') return node === 'closed' ? opens : withoutStorage(own);
  if (node === 'stopping' && hasFinalWith(look, log!, own.sealedIndex)) {
    return { type: 'ended' };
  }
  const outsider = outsiderTo(look, own);
  if (outsider !== undefined) return asOutsider(outsider, own);
  if (log !== undefined && isOutdated(look, log)) return asOutdated(look, own, log);
  if (node === 'closed') return opens;
  return leads(own) ? asLeader(look, own, log!) : withoutLeader(look, own);
}

function withoutStorage({ node, seal }: Candidate): Decision {
  return node === 'sealed' && seal === 'open' ? RESUME : wait('storage');
}

export function leads({ node }: GateView): boolean {
  return node === 'sealed' || node === 'serving' || node === 'stopping';
}

export function isOutsider(reason: WaitReason): reason is Outsider {
  return OUTSIDERS.includes(reason as Outsider);
}

/** A record that names no environment, as those of 0.7.0, may be production's. */
export function isPreviewBeside({ platform }: OwnerRecord, isPreview: boolean): boolean {
  return isPreview && platform === '';
}

/** Whether the log would replace the state in the backups, which no person has given up. */
export function lacksConsent(look: Look, log: Log, adopts: string | undefined): boolean {
  return isRestoredBeside(look, log) && adopts !== ownerIdentifier(look);
}

function outsiderTo(look: Look, own: Candidate): Outsider | undefined {
  const [top] = look.records;
  if (top === undefined) return undefined;
  // This comes first, since the identifier in its error adopts the secret and environment too.
  if (own.log !== undefined && lacksConsent(look, own.log, own.adopts)) return 'restored';
  const record = recordOf(look, own.log);
  const identifiers = [...top.secrets, top.environmentId, ownerIdentifier(look)];
  const isAdopted = identifiers.some((one) => one === own.adopts);
  // A former owner must not give up its disk for a cluster of another environment either.
  if (top !== record && isOtherEnvironment(top, own) && !isAdopted) return 'environment';
  if (record !== undefined) return undefined;
  const sharesSecret = isAdopted || top.secrets.some((one) => own.secrets.includes(one));
  if (top.secrets.length > 0 && !sharesSecret) return 'secret';
  if (isPreviewBeside(top, own.isPreview)) return 'preview';
  if (copySignIn(look, own) === 'development') return 'development';
  // A laptop with a copy of the variables would wait beside a living owner.
  const mayTakeRank = own.mayTakeAnyRank && !look.hasChanged;
  return top.rank > own.rank && !mayTakeRank ? 'development' : undefined;
}

function copySignIn(look: Look, own: Candidate): CopySign | undefined {
  const [top] = look.records;
  // A process that has waited for a revert has seen that command, and no living service.
  const hasSeenOwner = look.hasChanged && top?.claim !== own.claim?.id && top?.start !== 'revert';
  return hasSeenOwner ? own.copySign : undefined;
}

function asOutsider(reason: Outsider, { node, peers }: Candidate): Decision {
  if (node === 'serving' || node === 'stopping') return wait(reason);
  // During a rotation of secrets, a leader may accept this process before its record shows that.
  return peers.running === 'none' ? { type: 'fail', reason } : wait('election');
}

function asOutdated(look: Look, own: Candidate, log: Log): Decision {
  const { node, peers } = own;
  // A wrong address must not end a cluster that serves.
  const isDoubtful = recordOf(look, log) === undefined;
  const stays = !own.mayYield || node === 'stopping' || (isDoubtful && node === 'serving');
  if (stays) return wait('two-clusters');
  if (isMisplaced(look, log)) {
    if (peers.running !== 'none') return wait('election');
    return node === 'leaderless' ? wait('two-clusters') : { type: 'bypass' };
  }
  const mayServe = peers.running === 'own' || peers.running === 'unknown';
  return isDoubtful && mayServe ? wait('election') : yieldOf(look, own, log);
}

function yieldOf(look: Look, own: Candidate, log: Log): Yield {
  const { clusterId: successor } = newestOwner(look)!;
  const losesWrites = own.node === 'serving' || !isKept(look, log);
  // A successor on another machine may be a copy that has won the gap of a deploy.
  const saves = losesWrites || (leads(own) && lastOwner(look) === 'one-machine');
  const epoch = recordOf(look, log)?.epoch ?? Infinity;
  const isReverted = look.records.some((one) => one.start === 'revert' && one.epoch > epoch);
  const isGivenUp = isReverted || wasRecoveredFrom(successor, log.clusterId);
  // A leader's data are a whole service's, which may still run on another directory.
  const mayRunElsewhere = leads(own) && !hasEnded(look) && lastOwner(look) !== 'command';
  const discards = isGivenUp || (!losesWrites && !mayRunElsewhere);
  return { type: 'yield', successor, saves, discards, isReverted };
}

function asLeader(look: Look, own: Candidate, log: Log): Decision {
  const [top] = look.records;
  if (isBehind(look, log)) {
    // It is deposed, or runs on an old copy of its disk.
    return own.mayYield && own.node !== 'stopping' ? yieldOf(look, own, log) : wait('deposed');
  }
  if (own.tenancy === 'copy') return wait('two-clusters');
  if (top === undefined || hasEnded(look)) return claim('resume');
  // A volume that has moved serves at once, but writes only when its last holder proves to be gone.
  if (own.tenancy === 'unproved' && isHeldElsewhere(look, log) && look.watchedMs < LIVING_MS) {
    return own.node === 'sealed' ? { type: 'bypass' } : wait('owner');
  }
  const record = recordOf(look, log);
  if (record !== top) return behindOther(look, own, record);
  // The upload of a final backup may still arrive, and would end the epoch.
  const mayEnd = lastOwner(look) === 'replicas' || own.seal === 'closed';
  if (own.node !== 'sealed' || !mayEnd) return RESUME;
  // The claim of a bootstrap names no cluster. A second one shows that the cluster may have served.
  return top.claim === own.claim?.id && top.clusterId !== '' ? RESUME : claim('resume');
}

/** @param record that of the leader's own epoch, if it has one */
function behindOther(look: Look, own: Candidate, record: OwnerRecord | undefined): Decision {
  if (look.watchedMs < SILENCE_MS.leader) return wait('owner');
  const mayLackWrites = record !== undefined && !isUnservedSince(look, record.epoch);
  return mayLackWrites && own.node === 'sealed' ? wait('revert') : claim('resume');
}

function withoutLeader(look: Look, own: Candidate): Decision {
  const [top] = look.records;
  const { running, survivors } = own.peers;
  if (own.claim?.isFresh === true && top?.claim === own.claim.id) return { type: 'begin' };
  if (running === 'own' || running === 'other') return wait('election');
  if (survivors.some((log) => isMisplaced(look, log))) return wait('two-clusters');
  const isFree = top === undefined || hasEnded(look);
  // Nobody must be advised to give up a cluster whose leader still sends heartbeats.
  if (!isFree && look.watchedMs < LIVING_MS) return wait('owner');
  if (own.log?.index === 0 && hasEnded(look)) return FORGET;
  const hasMore = (log: Log): boolean => !isOutdated(look, log) && !isSavedFinally(look, log);
  if (own.log !== undefined || survivors.some(hasMore)) return wait('survivor');
  if (running === 'unknown') return wait('election');
  // It would begin from the newest backup in place of its file, and supersede that with its writes.
  if (own.copySign === 'drill' && look.backups.length > 0) return { type: 'fail', reason: 'drill' };
  const command = neededCommand(look, own);
  if (command !== undefined) return wait(command);
  if (top === undefined && own.consent === undefined && own.peers.defers === true) {
    return wait('election');
  }
  // A person may be wrong about the owner's end. A possible copy lets its next deploy come first.
  const isPatient = (!isFree && own.consent !== undefined) || copySignIn(look, own) !== undefined;
  return isPatient && look.watchedMs < SILENCE_MS.empty ? wait('owner') : claim('begin');
}

/** Returns what a person must run before a process without data begins a cluster, if anything. */
function neededCommand(look: Look, own: Candidate): GateView['consent'] {
  const [newest] = look.backups;
  if (own.consent === 'revert') return undefined;
  const isComplete = newest?.isFinal !== false && isUnservedSince(look, newest?.epoch ?? 0);
  if (newest !== undefined && !isComplete) return 'revert';
  if (own.consent === 'init') return undefined;
  // Beside an unused storage, a cluster may run that has only just got its backups.
  return isComplete && own.isEligible && (newest !== undefined || own.peers.agree)
    ? undefined
    : 'init';
}
