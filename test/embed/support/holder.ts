import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { TestContext } from 'node:test';
import { formatMetrics, Holdfast } from '../../../src/index.ts';
import type { HoldfastService, Registry, ServiceOptions } from '../../../src/index.ts';
import { until } from '../../support/until.ts';

export interface LocalService {
  readonly node: HoldfastService;
  readonly data: string;
  readonly audit: string;
}

/** Declares a service of one machine, which ends with the test. */
export function localService(
  t: TestContext,
  more: ServiceOptions = {},
  name?: string,
): LocalService {
  const home = mkdtempSync(join(tmpdir(), 'holdfast-own-'));
  const [data, audit] = [join(home, 'data'), join(home, 'audit')];
  const options = { data, audit, discover: 'local', shutdown: false, log: () => undefined };
  const node = Holdfast.service(name ?? basename(home), {
    ...options,
    ...more,
    registry: { requestTimeout: '1m', ...more.registry },
  });
  t.after(async () => {
    await node.stop({ handOver: 0 });
    rmSync(home, { recursive: true });
  });
  return { node, data, audit };
}

/** The value of a node's sample without labels. */
export function sample(node: Pick<HoldfastService, 'metrics'>, name: string): number {
  return Number(new RegExp(`^holdfast_${name} (.*)$`, 'm').exec(formatMetrics(node.metrics()))![1]);
}

/** Whether a read ends without an iteration of the event loop. A first one lets a due tick pass. */
export async function isDirect(read: () => Promise<unknown>): Promise<boolean> {
  await read();
  let hasWaited = false;
  // From a microtask, this callback runs once no other microtask is left.
  process.nextTick(() => (hasWaited = true));
  await read();
  return !hasWaited;
}

/** Resolves right after a direct read, when the next one would be direct too. */
export async function warm(registry: Registry): Promise<void> {
  await until('a direct read', () => isDirect(() => registry.get('a')));
}
