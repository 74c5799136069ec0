/** The systems under load: Holdfast clusters, etcd, and the bare pipeline. */
import { BenchCluster, type BenchClusterOptions } from '../clusters/bench-cluster.ts';
import { Pipeline } from '../limit/pipeline.ts';
import type { LimitSpec } from '../limit/limit-spec.ts';
import { ClientProcess, type ReadCpu } from '../load/client-handle.ts';
import {
  connectionsFor,
  KEY_PREFIX,
  KEYS,
  type LoadSpec,
  type Operation,
} from '../load/load-spec.ts';
import type { Figures } from '../measure/figures.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import { Etcd, type EtcdProgram } from '../peers/etcd.ts';
import { grpcMessage } from '../peers/etcd-messages.ts';
import { h2load } from '../peers/h2load.ts';
import { contest, ifEtcd, type Bench, type Entrant } from './family.ts';

export interface LoadPoint extends Point {
  readonly inFlight: number;
  /** 256 by default. */
  readonly valueBytes?: number;
}

export const VALUE_BYTES = 256;
const KEY_BYTES = 16;
const IN_FLIGHT = [1, 10, 100, 1000, 4000];
const FEWER_IN_FLIGHT = [1, 100, 1000];

/** The values from the command line; without them `usual`, or all. */
export function inFlightPoints(bench: Bench, usual?: readonly number[]): LoadPoint[] {
  const { inFlight, quick, summary, earlier } = bench.options;
  const isShort = quick || summary || earlier !== undefined;
  return (inFlight ?? usual ?? (isShort ? FEWER_IN_FLIGHT : IN_FLIGHT)).map(inFlightPoint);
}

function inFlightPoint(inFlight: number): LoadPoint {
  return { label: `${inFlight.toLocaleString('en')} in flight`, x: inFlight, inFlight };
}

const REHEARSAL: LoadPoint = { label: 'rehearsal', inFlight: 1000 };

/** Measures the contestants defined below. */
export function contestOfLoads(
  bench: Bench,
  family: string,
  points: readonly LoadPoint[],
  entrants: readonly Entrant<LoadPoint>[],
): Promise<void> {
  return contest(bench, family, points, entrants, { rehearsal: REHEARSAL });
}

/** A Holdfast cluster under one kind of load. The keys that the load reads exist. */
export function ours(
  bench: Bench,
  name: string,
  cluster: BenchClusterOptions,
  load: { readonly operation: Operation } & Partial<Pick<LoadSpec, 'route' | 'sessions'>>,
): Entrant<LoadPoint> {
  const { warmUpMs, measureMs, profileDirectory } = bench.options;
  return async () => {
    const running = await BenchCluster.start({ ...cluster, profileDirectory });
    const client = new ClientProcess(cluster.build);
    const { endpoints } = running;
    await client.fill(endpoints, KEYS);
    const measure = ({ inFlight, valueBytes = VALUE_BYTES }: LoadPoint): Promise<Figures> => {
      const times = { warmUpMs, measureMs };
      const spec = {
        route: 'leader' as const,
        ...load,
        endpoints,
        inFlight,
        valueBytes,
      };
      return client.load({ ...spec, ...times }, () => running.cpuMs());
    };
    return { name, measure, stop: () => stopBoth(client, running) };
  };
}

export async function stopBoth(client: ClientProcess, cluster: BenchCluster): Promise<void> {
  await client.stop();
  await cluster.stop();
}

export interface EtcdRequest {
  readonly paths: readonly string[];
  /** The request without the gRPC prefix; keys are `bench/` and eight digits. */
  readonly bytes: (valueBytes: number) => Uint8Array;
  readonly leastReplyBytes: number;
  /** The distance from each key in the request to the next; 1 by default. */
  readonly keyStep?: number;
  /** See `BenchClusterOptions`. */
  readonly isApart?: boolean;
}

export function etcd(bench: Bench, request: EtcdRequest): Entrant<LoadPoint>[] {
  return ifEtcd(bench, (program) => startEtcd(bench, program, request));
}

async function startEtcd(
  bench: Bench,
  program: EtcdProgram,
  request: EtcdRequest,
): Promise<Contestant<LoadPoint>> {
  const running = await Etcd.start(program);
  if (request.isApart === true) await running.setApart();
  const measure = (point: LoadPoint): Promise<Figures> => byH2load(bench, request, running, point);
  return { name: 'etcd', measure, stop: () => running.stop() };
}

/** Servers with the API of etcd. */
export interface EtcdServers {
  /** The address of the leader. */
  leader(): Promise<string>;
  cpuMs: ReadCpu;
}

/** Loads the leader with `h2load`. */
export async function byH2load(
  { options: { warmUpMs, measureMs } }: Bench,
  { bytes, paths, leastReplyBytes, keyStep = 1 }: EtcdRequest,
  servers: EtcdServers,
  { inFlight, valueBytes = VALUE_BYTES }: LoadPoint,
): Promise<Figures> {
  const message = grpcMessage(bytes(valueBytes));
  const spec = {
    endpoint: await servers.leader(),
    paths,
    leastReplyBytes,
    keyStep,
    request: message,
    digitsAt: offsetsOfDigits(message),
    keys: KEYS,
    connections: connectionsFor(inFlight),
    inFlight,
    warmUpMs,
    measureMs,
  };
  return await h2load(spec, () => servers.cpuMs());
}

function offsetsOfDigits(message: Buffer): number[] {
  const offsets: number[] = [];
  for (let at = message.indexOf(KEY_PREFIX); at >= 0; at = message.indexOf(KEY_PREFIX, at + 1)) {
    offsets.push(at + KEY_PREFIX.length);
  }
  return offsets;
}

const FOLLOWERS = { put: 2, 'put-apart': 1, get: 2, 'lone-get': 0 } as const;
type LimitKind = keyof typeof FOLLOWERS;

function limitSpec(disk: LimitSpec['disk'], kind: LimitKind, valueBytes: number): LimitSpec {
  const isPut = kind === 'put' || kind === 'put-apart';
  return {
    disk,
    followers: FOLLOWERS[kind],
    requestBytes: isPut ? KEY_BYTES + valueBytes : KEY_BYTES,
    replyBytes: isPut ? KEY_BYTES : KEY_BYTES + valueBytes,
  };
}

/**
 * The bare pipeline, one for each size of values. Returns none while profiles are taken, since
 * profiling slows the cluster and makes the comparison useless. Also returns none for the summary,
 * and beside an earlier build.
 */
export function limit(
  bench: Bench,
  name: string,
  disk: LimitSpec['disk'],
  kind: LimitKind = 'put',
): Entrant<LoadPoint>[] {
  const { warmUpMs, measureMs, profileDirectory, summary, earlier } = bench.options;
  if (profileDirectory !== undefined || summary || earlier !== undefined) return [];
  const start = async (): Promise<Contestant<LoadPoint>> => {
    const pipelines = new Map<number, Pipeline>();
    const measure = async (point: LoadPoint): Promise<Figures> => {
      const { inFlight, valueBytes = VALUE_BYTES } = point;
      const pipeline =
        pipelines.get(valueBytes) ?? (await Pipeline.start(limitSpec(disk, kind, valueBytes)));
      pipelines.set(valueBytes, pipeline);
      const connections = connectionsFor(inFlight);
      return await pipeline.load({ inFlight, connections, warmUpMs, measureMs });
    };
    const stop = async (): Promise<void> => {
      await Promise.all([...pipelines.values()].map((pipeline) => pipeline.stop()));
    };
    return { name, measure, stop };
  };
  return [start];
}
