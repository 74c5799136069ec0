/**
 * The calls that a run makes in the process of a node with a user's state machine, over the
 * process's IPC channel. Such nodes have no network clients.
 */
import type { ErrorCode, Outcome } from '../../../src/base/index.ts';
import type { Consistency, MachineVersionStatus, StateVerification } from '../../../src/index.ts';
import type { SeenStatus } from '../node-access.ts';
import type { NodeState } from './machine-notes.ts';

export interface MachineStatus extends SeenStatus {
  /** The state machine's version status; absent while no member supports more than version 1. */
  readonly machine?: MachineVersionStatus | undefined;
}

export interface NodeRpc {
  propose(command: Uint8Array, timeoutMs: number): Promise<Uint8Array>;
  query(request: Uint8Array, consistency: Consistency, timeoutMs: number): Promise<Uint8Array>;
  status(): Promise<MachineStatus>;
  verify(timeoutMs: number): Promise<StateVerification>;
  state(): Promise<NodeState>;
  transfer(to?: string): Promise<void>;
  addMember(id: string, address: string): Promise<void>;
  promote(id: string): Promise<void>;
  demote(id: string): Promise<void>;
  removeMember(id: string): Promise<void>;
}

/** A request to the process. */
export interface RpcCall {
  readonly type: 'call';
  readonly number: number;
  readonly name: keyof NodeRpc;
  readonly given: readonly unknown[];
}

/** Sent once, when the node takes part in its cluster and can be called. */
export interface RpcOpened {
  readonly type: 'opened';
}

/** The response to the call with the same number. */
export interface RpcResponse {
  readonly type: 'answer';
  readonly number: number;
  readonly result?: unknown;
  readonly error?: {
    readonly code: ErrorCode;
    readonly message: string;
    readonly outcome: Outcome;
  };
}
