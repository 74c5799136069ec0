/**
 * The elements of the workloads `write-paths` and `machine-paths`, and the situations that they
 * should reach. An element names the path of its write, as in `17/increment/embedded/none`.
 */
import type { Operation } from '../history/operation.ts';
import { each } from './callers/situations.ts';

export type WriteCall = 'put' | 'increment' | 'txn' | 'job' | 'etcd' | 'machine';

/** A `network` client follows the leader. A `pinned` one calls one node, which may forward. */
export const ROUTES = ['network', 'pinned', 'embedded', 'worker'] as const;
export type Route = (typeof ROUTES)[number];

/**
 * The session of a write: the client's `own`, one that it has opened and is `given`, a `foreign`
 * one of another client, or `none`. Only in the first two has a write a sequence number.
 */
const WRITE_SESSIONS = ['own', 'given', 'foreign', 'none'] as const;
export type WriteSession = (typeof WRITE_SESSIONS)[number];

export interface WritePath {
  readonly call: WriteCall;
  readonly route: Route;
  readonly session: WriteSession;
}

export function elementOf(id: number, { call, route, session }: WritePath): string {
  return [id, call, route, session].join('/');
}

function pathOf(element: unknown): WritePath {
  const [, call, route, session] = (element as string).split('/');
  return { call, route, session } as WritePath;
}

/** A situation in words, and whether a write that is in doubt and took effect shows it. */
type Situation = readonly [text: string, shows: (write: WritePath) => boolean];

/** An etcd client has neither the route nor the session of its program. */
type CountedCall = Exclude<WriteCall, 'etcd'>;

const CALL_TEXTS: Readonly<Record<CountedCall, string>> = {
  put: 'a put',
  increment: 'an increment',
  txn: 'a transaction',
  job: 'the addition of a job',
  machine: 'a command of a state machine',
};
const SESSION_TEXTS: Readonly<Record<WriteSession, string>> = {
  own: "in the client's own session",
  given: 'in a session that its caller had opened',
  foreign: "in another client's session",
  none: 'without a session',
};
const ROUTE_TEXTS: Readonly<Record<Route, string>> = {
  network: 'a client that follows the leader',
  pinned: 'a client of one node',
  embedded: 'an embedded node',
  worker: 'a node in a Worker',
};
const IN_DOUBT = 'took effect, and failed with an unknown outcome';

function inDoubtBy(calls: readonly CountedCall[]): Record<string, Situation> {
  return each('inDoubt', calls, (call): Situation => [
    `${CALL_TEXTS[call]} ${IN_DOUBT}`,
    (write) => write.call === call,
  ]);
}

const OF_REGISTRY: Readonly<Record<string, Situation>> = {
  ...inDoubtBy(['put', 'increment', 'txn', 'job']),
  ...each('inDoubtWith', WRITE_SESSIONS, (session): Situation => [
    `a write ${SESSION_TEXTS[session]} ${IN_DOUBT}`,
    (write) => write.session === session,
  ]),
  ...each('inDoubtOn', ROUTES, (route): Situation => [
    `a write of ${ROUTE_TEXTS[route]} ${IN_DOUBT}`,
    (write) => write.route === route,
  ]),
};
const OF_MACHINES = inDoubtBy(['machine']);

/** The situations in words, by their names. */
export const PATH_SITUATIONS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({ ...OF_REGISTRY, ...OF_MACHINES }).map(([name, [text]]) => [name, text]),
);

type Counting = (history: readonly Operation[]) => Record<string, number>;

function counting(situations: Readonly<Record<string, Situation>>): Counting {
  return (history) => {
    const read = new Set(history.findLast(({ f }) => f === 'read')?.output as unknown[] | null);
    const applied = history
      .filter(({ type, value }) => type === 'info' && read.has(value))
      .map(({ value }) => pathOf(value))
      .filter(({ call }) => call !== 'etcd');
    const all = Object.entries(situations);
    return Object.fromEntries(all.map(([name, [, shows]]) => [name, applied.filter(shows).length]));
  };
}

export const registryPathsIn: Counting = counting(OF_REGISTRY);
export const machinePathsIn: Counting = counting(OF_MACHINES);
