/** Shrinks some of the nodes' buffers and windows, so that the code for full ones runs often. */
import type { NodeSettings } from '../../src/node/index.ts';
import type { RegistryLimits } from '../../src/registry/index.ts';
import type { ServiceLimits } from '../../src/server/index.ts';
import { isDue } from './rotation.ts';

interface Sizes {
  readonly settings: Partial<NodeSettings>;
  readonly limits: Partial<RegistryLimits>;
  readonly serviceLimits?: Partial<ServiceLimits>;
}

/** A size has its `least` value in one seed of each `period`. Those that slow calls are rarer. */
type Table<T> = { readonly [Name in keyof T]?: { least: number; period: number } };

/** The queues that all clients share stay large, since the final calls of a run must succeed. */
const SETTINGS: Table<NodeSettings> = {
  maxInflightBytes: { least: 1, period: 6 },
};
const LIMITS: Table<RegistryLimits> = {
  // A write is sent again until the earlier writes of its session are acknowledged.
  maxWindow: { least: 1, period: 6 },
  maxWindowBytes: { least: 1, period: 6 },
};
const SERVICE_LIMITS: Table<ServiceLimits> = {
  // A watch falls back to the history after each message.
  watchWindowBytes: { least: 1, period: 2 },
  // Each revision is a message of its own, and is read from the history in steps.
  watchSliceBytes: { least: 1, period: 2 },
  // A watch without events gets progress marks.
  watchMarkRevisions: { least: 3, period: 2 },
  maxRequestsInFlight: { least: 4, period: 6 },
};

function drawLeast(seed: number, table: Table<Record<string, number>>): Record<string, number> {
  const due = Object.entries(table).filter(([name, size]) => isDue(seed, name, size!.period));
  return Object.fromEntries(due.map(([name, size]) => [name, size!.least]));
}

export function withSmallBuffers(seed: number, { settings, limits }: Sizes): Sizes {
  return {
    settings: { ...settings, ...drawLeast(seed, SETTINGS) },
    limits: { ...limits, ...drawLeast(seed, LIMITS) },
    serviceLimits: drawLeast(seed, SERVICE_LIMITS),
  };
}
