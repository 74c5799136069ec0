/**
 * Decides whether a process with a storage of backups may begin to serve. Whoever does first
 * creates the next epoch. Discovery can delay that, but never suffices. The table is in
 * docs/internals/decisions/automatic-backups.md.
 */
import { wasRecoveredFrom } from '../base/index.ts';
import { chooseOrigin, type GateView, type Yield } from '../replica/index.ts';
import type { CopySign } from './context.ts';
import { isOtherEnvironment } from './record.ts';
import type { OwnerRecord, PlatformEnvironment, Start } from './record.ts';
import { addsNothing, hasEnded, hasFinalWith, isBehind, isKept, isOutdated } from './standing.ts';
import {
  isHeldElsewhere,
  isMisplaced,
  isSavedFinally,
  lastOwner,
  newestOwner,
  recordOf,
  type Log,
  type Look,
} from './standing.ts';
import type { Tenancy } from './tenancy.ts';

/** A mark stands for this much silence, which one process has watched without a failed call. */
export const STEP_MS = 5_000;
/** The owner's silence before a claim. It is shorter for a process with more data to keep. */
export const SILENCE_MS = { leader: 20_000, survivor: 25_000, empty: 30_000 } as const;
/** A living owner's record changes sooner. */
const LIVING_MS = 15_000;

export interface Candidate extends GateView, PlatformEnvironment {
  /** Undefined exactly if `node` is `none`. */
  readonly log: Log | undefined;
  /** Its last claim, until it has served on that. A claim that has lapsed is never fresh again. */
  readonly claim: { readonly id: string; readonly isFresh: boolean } | undefined;
  /** The identifiers of its secrets. */
  readonly secrets: readonly string[];
  /** The option: the identifier of a secret or an environment whose storage it may take. */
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
const OUTSIDERS = ['secret', 'environment', 'preview', 'drill', 'development'] as const;
export type Outsider = (typeof OUTSIDERS)[number];

export type WaitReason =
  | 'storage'
  | 'owner'
  | 'two-clusters'
  | Outsider
  | 'deposed'
  | 'ineligible'
  | 'election'
  | 'survivor'
  | 'person'
  | 'create'
  | 'discovery';

export type Decision =
  /** `ended`: the final backup of a node that stops exists already. */
  | { readonly type: 'resume' | 'begin' | 'continue' | 'ended' }
  /** Resume, although another cluster may keep the storage. */
  | { readonly type: 'bypass' }
  /** Both ask for one conditional write, and another look. */
  | { readonly type: 'mark' }
  | { readonly type: 'claim'; readonly start: Start }
  | { readonly type: 'wait'; readonly reason: WaitReason }
  | { readonly type: 'fail'; readonly reason: Outsider }
  | Yield;

const RESUME: Decision = { type: 'resume' };
const wait = (reason: WaitReason): Decision => ({ type: 'wait', reason });
const claim = (start: Start): Decision => ({ type: 'claim', start });

/** @param look `failed` if the storage has not worked for some seconds */
export function decide(look: Look | 'failed', own: Candidate): Decision {
  const { node, log, peers } = own;
  const opens = peers.running === 'none' ? RESUME : wait('election');
  if (look === 'failed') return node === 'sealed' || node === 'closed' ? opens : wait('storage');
  if (node === 'stopping' && hasFinalWith(look, log!, own.sealedIndex)) {
    return { type: 'ended' };
  }
  const outsider = outsiderTo(look, own);
  if (outsider !== undefined) return asOutsider(outsider, own);
  if (log !== undefined && isOutdated(look, log)) return asOutdated(look, own, log);
  if (node === 'closed') return opens;
  return leads(own) ? asLeader(look, own, log!) : withoutLeader(look, own);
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

function outsiderTo(look: Look, own: Candidate): Outsider | undefined {
  const [top] = look.records;
  if (top === undefined) return undefined;
  const record = recordOf(look, own.log);
  const isAdopted = [...top.secrets, top.environmentId].some((one) => one === own.adopts);
  // A former owner must not give up its disk for a cluster of another environment either.
  if (top !== record && isOtherEnvironment(top, own) && !isAdopted) return 'environment';
  if (record !== undefined) return undefined;
  const sharesSecret = isAdopted || top.secrets.some((one) => own.secrets.includes(one));
  if (top.secrets.length > 0 && !sharesSecret) return 'secret';
  if (isPreviewBeside(top, own.isPreview)) return 'preview';
  const copy = copySignIn(look, own);
  if (copy === 'drill' || copy === 'development') return copy;
  // A laptop with a copy of the variables would wait beside a living owner.
  const mayTakeRank = own.mayTakeAnyRank && !look.hasChanged;
  return top.rank > own.rank && !mayTakeRank ? 'development' : undefined;
}

function copySignIn(look: Look, own: Candidate): CopySign | undefined {
  const hasSeenOwner = look.hasChanged && look.records[0]?.claim !== own.claim?.id;
  return hasSeenOwner ? own.copySign : undefined;
}

function asOutsider(reason: Outsider, { node, peers }: Candidate): Decision {
  if (node === 'serving' || node === 'stopping') return wait(reason);
  // During a rotation of secrets, a leader may accept this process before its record shows that.
  return peers.running === 'none' ? { type: 'fail', reason } : wait('election');
}

function asOutdated(look: Look, own: Candidate, log: Log): Decision {
  const { node, peers } = own;
  // A wrong address, or a lone survivor of 0.6.0, must not end a cluster that serves.
  const isDoubtful = recordOf(look, log) === undefined || lastOwner(look) === 'legacy';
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
  const discards = own.mayRecover || isGivenUp || (!losesWrites && !mayRunElsewhere);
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
  if (mayHaveLivingHolder(look, own, log)) {
    return own.node === 'sealed' ? { type: 'bypass' } : wait('owner');
  }
  if (recordOf(look, log) !== top) return untilSilent(look, SILENCE_MS.leader) ?? claim('resume');
  if (own.node !== 'sealed' || top.claim === own.claim?.id) return RESUME;
  // One machine undoes no stop, so its heartbeat suffices while nobody waits for its silence.
  return lastOwner(look) !== 'replicas' && look.markCount === 0 ? RESUME : claim('resume');
}

/** A mark ends the doubt, since the silence of a holder that serves must not count for a rival. */
function mayHaveLivingHolder(look: Look, own: Candidate, log: Log): boolean {
  const isSilent = look.watchedMs >= LIVING_MS || look.markCount > 0;
  return own.tenancy === 'unproved' && isHeldElsewhere(look, log) && !isSilent;
}

function withoutLeader(look: Look, own: Candidate): Decision {
  const [top] = look.records;
  const won = top !== undefined && top.claim === own.claim?.id ? top.start : undefined;
  if (won !== undefined && own.claim!.isFresh) return { type: won === 'continue' ? won : 'begin' };
  if (!own.isEligible) return wait('ineligible');
  const { running, agree } = own.peers;
  if (running === 'own' || running === 'other') return wait('election');
  // The other voter commits nothing without this one, so it need not be dead.
  const isCurrent = won === 'continue' || (recordOf(look, own.log) === top && !hasEnded(look));
  if (!own.isHalf || !isCurrent) return toBegin(look, own);
  // The other voter may know no claims, so only discovery can show that it is gone.
  if ((lastOwner(look) ?? 'legacy') === 'legacy')
    return agree ? claim('continue') : wait('discovery');
  return running === 'none' ? claim('continue') : wait('election');
}

function toBegin(look: Look, own: Candidate): Decision {
  // Members that restart on their disks after a final backup wait for each other. A possible copy
  // lets the owner's next deploy come first.
  const isSuccessor = own.log === undefined && copySignIn(look, own) === undefined;
  const isFree = look.records.length === 0 || (hasEnded(look) && isSuccessor);
  const silence = isFree ? undefined : untilSilent(look, silenceFor(look, own));
  if (silence?.type === 'mark') return silence;
  const obstacle = obstacleOf(look, own) ?? (isDiscoveryOpen(look, own) ? 'discovery' : undefined);
  // Nobody must be advised to recover a cluster whose leader still sends heartbeats.
  const mayLive = !isFree && !hasEnded(look) && look.markCount * STEP_MS < LIVING_MS;
  if (obstacle === 'person' && mayLive) return wait('owner');
  return obstacle === undefined ? (silence ?? claim('begin')) : wait(obstacle);
}

function obstacleOf(look: Look, own: Candidate): WaitReason | undefined {
  const { log, peers, mayCreate } = own;
  if (peers.survivors.some((one) => isMisplaced(look, one.log))) return 'two-clusters';
  const survivors = peers.survivors.filter((one) => {
    return !isOutdated(look, one.log) && !isSavedFinally(look, one.log);
  });
  if (survivors.some((one) => one.isAhead && !addsNothing(look, one.log))) return 'survivor';
  // After a final backup, a spare risks no more than a new replica does.
  const mayLose = log !== undefined && !(log.index === 0 && hasEnded(look));
  if ((mayLose && !own.mayRecover) || survivors.some((one) => one.isManual)) return 'person';
  const hasBackup = look.backups.length > 0;
  const origin = chooseOrigin({ mode: 'replica', mayCreate, hasBackup, hasFile: false });
  if (origin === 'blocked') return 'create';
  return peers.running === 'unknown' ? 'election' : undefined;
}

/** Whether a replica that has not responded may have data which the storage lacks. */
function isDiscoveryOpen(look: Look, { peers, returnMs }: Candidate): boolean {
  // A cluster may run that has only just got its storage.
  if (look.records.length === 0) return !peers.agree;
  if (hasEnded(look)) return false;
  return peers.missing === 'silent' || (peers.missing === 'closed' && returnMs === undefined);
}

function silenceFor(look: Look, { log, peers, returnMs = 0 }: Candidate): number {
  const hasMore = log !== undefined && !addsNothing(look, log);
  // If every wait were the same, a probe could end each start just after its claim.
  const isEarly = look.wasMarked || abortedStarts(look) % 2 === 1;
  const usualMs = hasMore || isEarly ? SILENCE_MS.survivor : SILENCE_MS.empty;
  return Math.max(usualMs, peers.missing === 'closed' ? returnMs : 0);
}

/** Counts the latest clusters in a row that have ended at their start. */
function abortedStarts({ records }: Look): number {
  return records.findIndex((one) => !hasEndedEarly(one));
}

/** Whether a cluster that began with data has sent one heartbeat at most. */
function hasEndedEarly({ start, parent, beat }: OwnerRecord): boolean {
  return start === 'begin' && parent !== '' && beat <= 2;
}

/** Returns undefined once the highest record has not changed for this long. */
function untilSilent({ watchedMs, markCount }: Look, forMs: number): Decision | undefined {
  if (watchedMs < STEP_MS) return wait('owner');
  return (markCount + 1) * STEP_MS < forMs ? { type: 'mark' } : undefined;
}
