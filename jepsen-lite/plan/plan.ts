/** A plan: the test definition for any program. See `docs/fault-testing/any-program.md`. */
import type { Checker, CheckOptions } from '../checkers/verdict.ts';
import type { CheckHistory } from '../user/machine-workload.ts';

/** One process of the program, to be started. */
export interface PlanNode {
  /** The node's name: `n1`, `n2`, ... */
  readonly id: string;
  /** The port on 127.0.0.1 on which the node must listen for clients. */
  readonly port: number;
  /** A port to listen on for other nodes, if they do not use `port`. */
  readonly peerPort: number;
  /** A directory for the node's files. It is empty at first, and survives a kill. */
  readonly data: string;
  /** `host:port` at which other nodes reach `port`, unless the link is cut. */
  readonly address: string;
  /** `host:port` at which other nodes reach `peerPort`, unless the link is cut. */
  readonly peerAddress: string;
  /** All nodes, including this one. */
  readonly nodes: readonly Omit<PlanNode, 'nodes'>[];
}

/** Where a client finds the program. */
export interface PlanTarget {
  /**
   * The port on 127.0.0.1 to connect to. It leads to one node; clients are spread over all nodes.
   */
  readonly port: number;
  /** The ports that lead to `n1`, `n2`, ... */
  readonly ports: readonly number[];
}

/** The arguments of a call; each call of a model uses some of them. */
export interface PlanCall {
  readonly key: string;
  /** The value to write: a string that no other call writes. */
  readonly value: string;
  /** For `cas`: the expected value, and the new one. */
  readonly from: string;
  readonly to: string;
  /** For `txn`: the transaction's steps. The call returns them, with the results of its reads. */
  readonly steps: readonly PlanStep[];
}

/** A step of a transaction: it appends `value` to a list, or reads a whole list. */
export type PlanStep = readonly [f: 'append' | 'r', key: string, value: string | null];

/**
 * The calls that clients can make, by their names in the model. A call resolves to what was read,
 * or to null or undefined if nothing is there. It throws if it failed. Its outcome then counts as
 * unknown, unless the error has the property `outcome: 'not-applied'`.
 */
export interface PlanCalls {
  readonly [call: string]: (call: PlanCall) => unknown;
}

/** A connected client: its calls, and optionally a function that closes it. */
export type PlanConnection = PlanCalls & { readonly close?: () => unknown };

/** One client in a custom workload. */
export interface PlanClient {
  /** The client's number, from 0. */
  readonly client: number;
  /**
   * Makes a call, and records it. Resolves to its result, or to undefined if it failed; the client
   * then connects again.
   */
  readonly call: (
    f: string,
    what?: { readonly key?: string; readonly value?: unknown },
  ) => Promise<unknown>;
  /** A number from 0 to below 1, decided by the seed. */
  readonly random: () => number;
  readonly pause: (ms: number) => Promise<void>;
  /** True as soon as clients should end. */
  readonly stopped: () => boolean;
}

/** How to run a program, and which guarantee to check. */
export interface Plan {
  /**
   * Starts one node, in the foreground. A string is a shell command line, with `$PORT`,
   * `$PEER_PORT`, `$DATA` and `$ID`; an array holds the program and its arguments.
   */
  readonly start: string | ((node: PlanNode) => string | readonly string[]);
  /**
   * What clients do:
   * - a function that connects, and returns the calls;
   * - a command line for each call, with `$PORT`, `$KEY` and `$VALUE` (for `cas` `$FROM` and
   *   `$TO`), that prints what was read;
   * - the command line of a program that reads calls and writes results, as lines of JSON.
   */
  readonly client:
    | ((target: PlanTarget) => PlanConnection | Promise<PlanConnection>)
    | Readonly<Record<string, string>>
    | string;
  /** The model that the history is checked against: `register` by default. */
  readonly model?: string;
  /** The isolation level for the model `transactions`: `strict-serializable` by default. */
  readonly level?: CheckOptions['level'];
  /** How many nodes the program has, 1 by default. */
  readonly nodes?: number;
  /**
   * For a program that uses locks, their longest TTL: `2s`, or milliseconds. It enables the fault
   * `pause-holder`. Inside the lock, a node or a client program prints `jepsen-lite: acquired NAME`
   * first, and `jepsen-lite: released NAME` last.
   */
  readonly lockTtl?: string | number;
  /** Further calls that a client program supports, such as `cas`. */
  readonly calls?: readonly string[];
  /** The calls of each client until `stopped()`, instead of the model's built-in workload. */
  readonly workload?: (client: PlanClient) => Promise<void>;
  /** The final calls, after all faults have been healed, instead of reading everything. */
  readonly finish?: (client: PlanClient) => Promise<void>;
  /** Checks the history instead of a model, as with `simulate`. */
  readonly check?: CheckHistory | Checker;
}

/** Returns the plan unchanged. It exists so that editors can complete and type-check the plan. */
export function definePlan(plan: Plan): Plan {
  return plan;
}
