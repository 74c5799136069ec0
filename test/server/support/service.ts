import type { HoldfastError } from '../../../src/base/index.ts';
import type { LogLevel } from '../../../src/node/index.ts';
import type { Channel, ChannelEvents, Request, Response } from '../../../src/protocol/index.ts';
import type { RegistryLimits } from '../../../src/registry/index.ts';
import { RegistryService, type ServiceLimits } from '../../../src/server/index.ts';
import type { AuditLog } from '../../../src/server/audit/audit-log.ts';
import { FakeNode } from './fake-node.ts';
import { ManualSchedule } from './schedule.ts';

const TICKS_PER_MS = 100;

export interface ServiceSetup {
  readonly service?: Partial<ServiceLimits>;
  readonly registry?: Partial<RegistryLimits>;
  readonly logsDebug?: boolean;
  readonly audit?: AuditLog;
  /** The number of requests that the node accepts. */
  readonly capacity?: number;
}

/** A service over a fake node, whose turns and deferred work the test runs. */
export class TestService {
  readonly node: FakeNode;
  readonly schedule: ManualSchedule = new ManualSchedule();
  readonly log: string[] = [];
  /** The timers that were not cancelled. */
  readonly timers: (() => void)[] = [];
  readonly maintained: string[] = [];
  /** Time that has passed since the node's clock was read. */
  unseenMs = 0;
  /** Ms since 1970. */
  date = 1_800_000_000_000;
  readonly service: RegistryService;

  constructor(setup: ServiceSetup = {}) {
    this.node = new FakeNode(setup.registry);
    this.service = new RegistryService({
      node: this.node,
      registry: this.node.registry,
      clusterName: 'test-cluster',
      environment: {
        now: () => {
          const { ticks } = this.node.clock;
          const nowMs = (ticks + 0.5) / TICKS_PER_MS + this.unseenMs;
          this.unseenMs = 0;
          return nowMs;
        },
        date: () => this.date,
        defer: this.schedule.defer,
        setTimer: (_delayMs, callback) => {
          this.timers.push(callback);
          return () => {
            const position = this.timers.indexOf(callback);
            if (position >= 0) this.timers.splice(position, 1);
          };
        },
        logsDebug: setup.logsDebug === true,
        log: (level: LogLevel, line: string) => this.log.push(`${level}: ${line}`),
      },
      limits: setup.service ?? {},
      audit: setup.audit,
      ...(setup.capacity === undefined
        ? {}
        : { capacity: { maxPendingCommands: setup.capacity, maxPendingBytes: 1e6 } }),
      maintain: (action) => {
        this.maintained.push(action);
        return Promise.resolve();
      },
    });
    this.node.onApplied = () => this.service.applied();
    this.node.onLeaderChanged = () => this.service.leaderChanged();
  }

  readonly open = (): TestChannel => new TestChannel(this.service);

  /** Barriers fail from now on. */
  readonly fail = (error: HoldfastError): void => {
    this.node.barrierError = error;
  };
}

/** One in-process client, which records everything it receives. */
export class TestChannel implements ChannelEvents {
  readonly channel: Channel;
  readonly responses: Response[] = [];
  closedFor: string | undefined = undefined;

  /** Without a login, the client may do everything. */
  constructor(service: RegistryService, login?: number) {
    this.channel = service.openChannel(this, login);
  }

  response(response: Response): void {
    if (this.closedFor !== undefined) throw new Error('a response after the end');
    this.responses.push(response);
  }

  closed(reason: string): void {
    this.closedFor = reason;
  }

  send(...requests: readonly Request[]): void {
    for (const request of requests) this.channel.send(request);
  }

  /** Responses of one request, in order. */
  of(id: number): Response[] {
    return this.responses.filter((response) => response.id === id);
  }

  /** The only response of a request. */
  single(id: number): Response | undefined {
    const [response, ...more] = this.of(id);
    if (more.length > 0) throw new Error(`request ${id} was answered ${more.length + 1} times`);
    return response;
  }
}

/** Lets microtasks run, in which in-process channels deliver. */
export async function delivered(): Promise<void> {
  await new Promise<void>((resolve) => {
    setImmediate(resolve);
  });
}

export function isFinal(response: Response): boolean {
  return ['ok', 'error', 'status', 'watchEnded'].includes(response.type);
}
