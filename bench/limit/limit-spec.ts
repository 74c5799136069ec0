/**
 * The bare pipeline measures what the machine achieves when processes only transfer bytes and make
 * them durable. It has a client process, a leader and two followers, which exchange frames over
 * TCP. Everything that arrived meanwhile is written with one write and one fsync, and acknowledged
 * when a majority has it. There are no terms, elections, checksums or state.
 */
import type { LoadResult } from '../load/closed-loop.ts';

export type DiskKind = 'none' | 'file' | 'sqlite' | 'level' | 'level-blocks';

export interface LimitSpec {
  readonly disk: DiskKind;
  /**
   * With 0, the leader responds at once, as it does for lease reads. With 1, leader and follower
   * have a core each.
   */
  readonly followers: 0 | 1 | 2;
  readonly requestBytes: number;
  readonly replyBytes: number;
}

export interface LimitLoad {
  readonly inFlight: number;
  readonly connections: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
}

/** The role of a process, passed as JSON in its only argument. */
export type LimitRole =
  | {
      readonly role: 'leader';
      readonly spec: LimitSpec;
      readonly directory: string;
      readonly followerPorts: readonly number[];
    }
  | { readonly role: 'follower'; readonly spec: LimitSpec; readonly directory: string }
  | { readonly role: 'client'; readonly spec: LimitSpec; readonly port: number };

/** The messages of such a process. */
export type PipelineReply =
  | { readonly type: 'port'; readonly port: number }
  | { readonly type: 'begun' }
  | { readonly type: 'result'; readonly result: LoadResult };
