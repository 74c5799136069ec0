/** A service on virtual time, which can be shut down as by a signal, or lose its cluster. */
import { HoldfastError, type LogFields } from '../../../src/base/index.ts';
import type { OpenEndpoint } from '../../../src/client/link/link.ts';
import { RetryingLink } from '../../../src/client/link/retrying-link.ts';
import { Leaderships } from '../../../src/embed/leaderships.ts';
import type { Backend } from '../../../src/embed/backends/backend.ts';
import { Service } from '../../../src/embed/service/service.ts';
import { resolveShutdown } from '../../../src/embed/shutdown/options.ts';
import { Participant } from '../../../src/embed/shutdown/participant.ts';
import type { Logger } from '../../../src/index.ts';
import { NodeLogger } from '../../../src/node/index.ts';
import { emptyRegistry } from '../../../src/server/index.ts';
import { DirectNode } from '../../../src/server/lifecycle/direct-node.ts';
import { resolveOptions } from '../../../src/server/lifecycle/server-options.ts';
import { VirtualTime } from '../../client/support/virtual-time.ts';
import { counter } from './counter.ts';

const machines = { counter };
const STOP = { handOverMs: undefined, stopTimeoutMs: undefined };
const NODE = { id: 'test', listen: '127.0.0.1:0', peers: {}, machines };

export type Warning = LogFields & { readonly line: string };

const ignore = (): void => undefined;

/** Returns a logger like pino's, which collects its warnings. */
export function collecting(warnings: Warning[], fields: LogFields = {}): Logger {
  return {
    debug: ignore,
    info: ignore,
    warn: (line) => warnings.push({ ...fields, line }),
    error: ignore,
    child: (added) => collecting(warnings, added),
  };
}

export class VirtualService {
  readonly time: VirtualTime = new VirtualTime();
  readonly warnings: Warning[] = [];
  readonly service: Service;
  /** A client of the same cluster, which outlives the service. */
  readonly other: Service;
  readonly #log = new NodeLogger({ log: collecting(this.warnings) });
  readonly #participant = new Participant(resolveShutdown(true)!, STOP, this.#log);
  readonly #environment = {
    now: () => this.time.now(),
    date: () => Date.UTC(2030, 0) + Math.floor(this.time.now()),
    random: () => 0.5,
    setTimer: this.time.setTimer.bind(this.time),
    setDeadline: this.time.setTimer.bind(this.time),
    defer: (work: () => void) => void this.time.setTimer(0, work),
    log: ignore,
    warn: this.#log.warn,
  };
  readonly #state = emptyRegistry(resolveOptions(NODE));
  readonly #node = new DirectNode(this.#state, 'test', this.#environment);
  readonly #leading = new Leaderships('test');
  #term = 0;

  constructor() {
    const host = { environment: this.#environment, timers: this.#environment, log: this.#log };
    this.other = new Service('other', {}, { ...host, backend: () => this.#backend('client') });
    this.service = new Service(
      'test',
      { machines },
      {
        ...host,
        backend: () => this.#backend('local'),
        supervise: (_backend, start) => this.#participant.start(start),
      },
    );
    this.#lead();
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.time.setTimer(ms, resolve));
  }

  async shutDown(): Promise<void> {
    await this.#participant.drain(this.#participant.settings.drainTimeoutMs);
    await this.#participant.stop();
  }

  /** The node stops leading, and rejects writes and renewals. */
  async outage(forMs: number): Promise<void> {
    const node = this.#node;
    const working = { propose: node.propose.bind(node), leaderQuery: node.leaderQuery.bind(node) };
    const error = new HoldfastError('no-leader', 'an outage');
    const reject: DirectNode['propose'] = (_request, done) =>
      void this.time.setTimer(500, () => done({ type: 'error', error }));
    Object.assign(node, { propose: reject, leaderQuery: reject });
    this.#leading.changed(undefined);
    await this.sleep(forMs);
    Object.assign(node, working);
    this.#lead();
  }

  #lead(): void {
    this.#leading.changed(++this.#term, { leftMs: Infinity, watch: ignore });
  }

  #backend(mode: 'local' | 'client'): Backend {
    const node = this.#node;
    const open: OpenEndpoint = (_address, events) => {
      const channel = node.service.openChannel(events);
      events.opened(node.id);
      return channel;
    };
    const view = {
      leading: this.#leading,
      registry: () => this.#state.view,
      status: () => node.status(),
      metrics: () => [],
      renewCertificates: ignore,
    };
    return {
      mode,
      description: '',
      isEphemeral: false,
      hasBackups: true,
      stop: STOP,
      open: async ({ hosts }) => {
        if (mode === 'local') hosts(view);
        const limits = { maxInFlight: Infinity, connectTimeoutMs: 1, silenceMs: 0 };
        const target = { endpoints: [node.id], open, followLeader: false };
        const link = new RetryingLink({ ...target, ...limits, environment: this.#environment });
        return { link, open, leave: async () => undefined };
      },
    };
  }
}
