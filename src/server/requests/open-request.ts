/** Requests that have no final response yet. */
import { unreachable, type Outcome } from '../../base/index.ts';
import type { CallStages } from '../../node/index.ts';
import type { Request } from '../../protocol/index.ts';
import type { Backup } from './backups.ts';
import type { GrantWait } from './lock-grants.ts';
import { concernsLockQueues } from './request-rules.ts';
import type { Watcher } from '../watches/watcher.ts';

/** A request that gets one response. */
export interface OpenCall {
  readonly type: 'call';
  /** The outcome to report if the request ends without a result. */
  readonly outcome: Outcome;
  readonly bytes: number;
  request: Request;
  /** When the node accepted the request, in ticks of 1/100 ms; see `CallTiming`. */
  begunAt: number;
  /** The call's timing, saved for the slow request log when its response is held back. */
  stages: CallStages | undefined;
  /** The description of an operator action; undefined for ordinary requests. */
  action: string | undefined;
}

/** A pending request. Its watcher, wait or backup is set once it is opened. */
export type OpenRequest =
  | OpenCall
  | {
      readonly type: 'watch';
      readonly isOfLockQueues: boolean;
      readonly bytes: number;
      watcher: Watcher | undefined;
    }
  | { readonly type: 'grant'; readonly bytes: number; wait: GrantWait | undefined }
  | { readonly type: 'backup'; readonly bytes: number; backup: Backup | undefined };

/**
 * Creates the record of a pending request. Its `bytes` is the size of the command, query, watch
 * range or lock name. `now` is in ticks of `CallTiming`.
 */
export function openRequest(request: Request, now: number): OpenRequest {
  switch (request.type) {
    case 'watch': {
      const bytes = request.start.length + (request.end?.length ?? 0);
      return {
        type: 'watch',
        isOfLockQueues: concernsLockQueues(request),
        bytes,
        watcher: undefined,
      };
    }
    case 'awaitGrant':
      return { type: 'grant', bytes: request.name.length, wait: undefined };
    case 'backup':
      return { type: 'backup', bytes: 0, backup: undefined };
    case 'query':
      return openCall(request, 'not-applied', request.query.length, now);
    case 'propose':
      return openCall(request, 'unknown', request.command.length, now);
    case 'leaderQuery':
      return openCall(request, 'unknown', request.query.length, now);
    case 'status':
    case 'examine':
    case 'login':
      return openCall(request, 'not-applied', 0, now);
    case 'member':
    case 'transfer':
    case 'maintain':
    case 'cancel':
    case 'watchCredit':
    case 'watchProgress':
      return openCall(request, 'unknown', 0, now);
    default:
      return unreachable(request);
  }
}

function openCall(request: Request, outcome: Outcome, bytes: number, begunAt: number): OpenCall {
  return {
    type: 'call',
    outcome,
    bytes,
    request,
    begunAt,
    stages: undefined,
    action: undefined,
  };
}

/** Whether the request counts against the watch limits, as watches and lock waits do. */
export function isWatch(open: OpenRequest): boolean {
  return open.type === 'watch' || open.type === 'grant';
}
