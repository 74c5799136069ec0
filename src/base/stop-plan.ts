/**
 * Divides the time of a stop. `NodeStop` in src/embed runs the steps, for every kind of node.
 *
 *     request ─┬─ effects ── recording ─┬─ close the client ── snapshot ── close ── exit
 *              ├─ jobs ─────────────────┤                       │
 *              └─ drain of the service ─┘                       │
 *                 after effects, a replica's hand-over ─────────┘
 */

/** The default of the setting `stopTimeoutMs`. */
export const DEFAULT_STOP_TIMEOUT_MS = 10_000;

/** The longest time of each short step. */
export const STOP_STEP_MS = {
  /** The last part of the drain, in which a closing client begins only nested functions. */
  lateFunction: 4_000,
  /** The caller of the last function makes its next calls, such as the job for a receipt. */
  followUp: 300,
  /** A function of the user ends after its signal has aborted. Then it is abandoned. */
  abortedFunction: 2_000,
  /** The node records which effects were cut off. */
  recordEffects: 500,
  /** The last reports about effects wait for a majority, which may have stopped too. */
  reportEffects: 2_000,
  /** A client ends a session. If the cluster does not respond, the session is left to expire. */
  closeSession: 1_000,
  /** A replica that holds no data waits for the leader to learn that it leaves. */
  leaveNotice: 1_000,
  /** The final backup may outlast the hand-over. It takes the time of the last snapshot. */
  finalBackup: 7_000,
  /** The node's clients read their last responses. */
  lastResponses: 1_000,
  /** The connections of the HTTP port end. */
  closeHttp: 500,
} as const;

/** Effects get this long, however little time the stop has. */
const MIN_EFFECTS_MS = 2_000;
/** The part of `handOver` that aborted effects must leave for the change of roles. */
const ROLE_CHANGE_MS = 3_000;
/** The part of `stopTimeoutMs` that neither effects nor a snapshot may use on their own. */
const RESERVE_MS = 4_000;
/** The part that they may not use together. It is for the last transfer, and for closing. */
const CLOSING_MS = 2_000;
/** The supervisor kills the process at `stopTimeoutMs`, so the process exits this much earlier. */
const EXIT_MARGIN_MS = 1_000;
/** A Worker is terminated this long after its node should have stopped. */
const TERMINATE_MARGIN_MS = 5_000;

export interface StopSettings {
  /** The option `handOver` of a replica; undefined for a node with fixed peers. */
  readonly handOverMs: number | undefined;
  readonly stopTimeoutMs: number | undefined;
  /** The longest `drain` of the jobs that the stop waits for, if there are any. */
  readonly jobsDrainMs?: number | undefined;
  /** The option `drainTimeout`, if the service has yet to drain. */
  readonly serviceDrainMs?: number;
  /** What the service has left of `drainTimeout`. Functions that still run may use it. */
  readonly drainLeftMs?: number;
}

/** The deadlines of a stop, in ms from now. */
export interface StopPlan {
  /** The signals of running effects abort. */
  readonly effectsMs: number;
  /** A replica stops waiting for successors. It hands over while jobs and the service drain. */
  readonly handOverMs: number;
  /** The node stops waiting for its last snapshot. */
  readonly snapshotMs: number;
  /** The process exits, if a signal has begun the stop. */
  readonly exitMs: number;
}

export function stopPlan(settings: StopSettings): StopPlan {
  const { handOverMs = 0, stopTimeoutMs = DEFAULT_STOP_TIMEOUT_MS } = settings;
  const { jobsDrainMs, serviceDrainMs = 0, drainLeftMs = 0 } = settings;
  const jobsMs = jobsDrainMs === undefined ? 0 : jobsDrainMs + STOP_STEP_MS.abortedFunction;
  // `stopTimeoutMs` begins when these have ended.
  const drainedMs = Math.max(serviceDrainMs, drainLeftMs, jobsMs, handOverMs);
  const isReplica = settings.handOverMs !== undefined;
  const shareMs = isReplica ? handOverLateMs(handOverMs) : longestSnapshotMs(stopTimeoutMs);
  const ownMs = Math.max(shareMs, MIN_EFFECTS_MS);
  // Effects go on while the service drains, unless a hand-over is about to move the leadership.
  const effectsMs = handOverMs > 0 ? ownMs : Math.max(serviceDrainMs + ownMs, drainLeftMs);
  const recordedMs = effectsMs + STOP_STEP_MS.recordEffects;
  return {
    effectsMs,
    handOverMs,
    snapshotMs: Math.max(recordedMs, drainedMs + Math.max(0, stopTimeoutMs - CLOSING_MS)),
    exitMs: drainedMs + Math.max(stopTimeoutMs, DEFAULT_STOP_TIMEOUT_MS) - EXIT_MARGIN_MS,
  };
}

/** Returns what is left of a plan after `passedMs`. Another plan can only shorten it. */
export function planAfter(plan: StopPlan, passedMs: number, other: StopPlan = plan): StopPlan {
  const left = (name: keyof StopPlan): number =>
    Math.max(0, Math.ceil(Math.min(plan[name] - passedMs, other[name])));
  return {
    effectsMs: left('effectsMs'),
    handOverMs: left('handOverMs'),
    snapshotMs: left('snapshotMs'),
    exitMs: left('exitMs'),
  };
}

/**
 * Returns how long a node keeps leading after it has aborted its effects, if they still run. The
 * next leader would begin them again.
 */
export function abortedEffectsMs(plan: StopPlan, settings: StopSettings): number {
  const limitMs =
    settings.handOverMs === undefined
      ? plan.snapshotMs - STOP_STEP_MS.recordEffects
      : plan.handOverMs - ROLE_CHANGE_MS;
  return Math.max(0, Math.min(limitMs - plan.effectsMs, STOP_STEP_MS.abortedFunction));
}

/** Returns until when the functions that have begun late in the drain may run. */
export function lateFunctionsMs({ exitMs }: StopPlan): number {
  return exitMs - STOP_STEP_MS.abortedFunction - STOP_STEP_MS.closeSession - CLOSING_MS;
}

/**
 * Returns when a hand-over is late. The last quarter is for the change of roles: effects have ended
 * by then, and the leader no longer waits for all successors to catch up.
 */
export function handOverLateMs(handOverMs: number): number {
  return 0.75 * handOverMs;
}

/** Returns how long the last snapshot may take, even if the steps before it took no time. */
export function longestSnapshotMs(stopTimeoutMs: number = DEFAULT_STOP_TIMEOUT_MS): number {
  return stopTimeoutMs - RESERVE_MS;
}

/** Returns how long a Worker may take for the steps that follow the closing of the client. */
export function workerLimitMs({ handOverMs }: StopPlan, stopTimeoutMs: number): number {
  return handOverMs + stopTimeoutMs + TERMINATE_MARGIN_MS;
}

/** What a process logs if it follows one that was killed. */
export const NO_HAND_OVER: string =
  'A process with data has ended without a hand-over, so locks and jobs that it may have had ' +
  'pause until they expire. If that was a deploy, give each process SIGTERM and 30 s to stop: ' +
  'see docs/reference/hosts.md';
