/** A name server that can be slow or dead, behind the real `HostCache` and `LookupQueue`. */
import { messageOf } from '../../../src/base/index.ts';
import type { EndpointEvents } from '../../../src/client/link/link.ts';
import type { Channel } from '../../../src/protocol/index.ts';
import { HostCache } from '../../../src/wire/host-cache.ts';
import { LookupQueue, type LookupTimers } from '../../../src/wire/lookup-queue.ts';
import type { DnsFault } from '../../faults/fault.ts';
import type { SimulatedProcess } from '../process-clock.ts';
import type { Sometimes } from '../sometimes.ts';
import type { Violations } from '../violations.ts';
import type { World } from '../world.ts';

export type DnsCondition = Pick<DnsFault, 'delayMs' | 'fails'>;
type Resolved = { readonly address: string } | { readonly reason: string };

interface Run {
  readonly world: World;
  readonly violations: Violations;
  readonly sometimes: Sometimes;
}

const HEALTHY: DnsCondition = { delayMs: 0.5, fails: false };

/** Each address of the simulation counts as a name, which by default resolves to itself. */
export class SimulatedDns {
  /** Applies to the lookups that begin from now on; undefined while DNS is healthy. */
  fault: DnsCondition | undefined = undefined;
  /** The number of lookups that have met a fault. */
  hits = 0;
  /** The names that resolve to another address. */
  readonly records: Map<string, string> = new Map();
  readonly #run: Run;
  readonly #caches = new WeakMap<SimulatedProcess, HostCache>();

  constructor(run: Run) {
    this.#run = run;
  }

  /** Resolves a name as `lookupHost` does, and calls `done` in the process. */
  resolve(process: SimulatedProcess, name: string, done: (result: Resolved) => void): void {
    const { world, sometimes } = this.#run;
    const cache = this.#cacheOf(process);
    const finish = (result: Resolved): void => process.defer(() => done(result));
    const found = ([address]: readonly string[]): void => {
      if (cache.isStale(name)) sometimes.met('lastGoodAddress');
      finish({ address: address! });
    };
    world.wakeFully();
    cache.resolve(name).then(found, (error: unknown) => finish({ reason: messageOf(error) }));
  }

  /** Opens a client's connection once the name is resolved, unless the client has given up. */
  open(
    process: SimulatedProcess,
    name: string,
    events: EndpointEvents,
    dial: (address: string) => Channel,
  ): Channel {
    let channel: Channel | undefined;
    let isClosed = false;
    this.resolve(process, name, (result) => {
      if (isClosed) this.#run.sometimes.met('lookupLate');
      else if ('reason' in result) events.closed(result.reason);
      else channel = dial(result.address);
    });
    return {
      send: (request) => channel?.send(request),
      close: () => {
        isClosed = true;
        channel?.close();
      },
    };
  }

  #cacheOf(process: SimulatedProcess): HostCache {
    const known = this.#caches.get(process);
    if (known !== undefined) return known;
    const timers: LookupTimers = {
      setDeadline: (delayMs, callback) =>
        process.setTimer(delayMs, () => {
          this.#run.world.wakeFully();
          callback();
        }),
    };
    let inFlight: string | undefined;
    const lookup = (name: string): Promise<readonly string[]> => {
      const text = `${process.name} looks ${name} up during its lookup of ${inFlight}`;
      if (inFlight !== undefined) this.#run.violations.report('lookups', text);
      inFlight = name;
      return this.#query(name, timers).finally(() => (inFlight = undefined));
    };
    const queue = new LookupQueue<readonly string[]>(timers);
    const cache = new HostCache((name) => queue.run(name, () => lookup(name)), timers);
    this.#caches.set(process, cache);
    return cache;
  }

  async #query(name: string, timers: LookupTimers): Promise<readonly string[]> {
    const { delayMs, fails } = this.fault ?? HEALTHY;
    if (this.fault !== undefined) this.hits += 1;
    await new Promise<void>((resolve) => timers.setDeadline(delayMs, resolve));
    if (!fails) return [this.records.get(name) ?? name];
    throw Object.assign(new Error(`getaddrinfo EAI_AGAIN ${name}`), { code: 'EAI_AGAIN' });
  }
}
