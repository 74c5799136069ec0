/**
 * Serves a registry without Raft, for `testService`: each command is applied at once. It has a
 * timer only for the next expiry, so a year passes in a few steps.
 */
import { HoldfastError, NEWEST_LEVEL } from '../../base/index.ts';
import { bootstrapStatus, CallTiming } from '../../node/index.ts';
import type { CallResult, NodeId, NodeStatus } from '../../node/index.ts';
import type { RegistryStateMachine } from '../../registry/index.ts';
import { RegistryService } from '../registry-service.ts';
import type { RegistryServiceOptions } from '../service-options.ts';
import type { ServedNode } from '../requests/handler-context.ts';
import { runTreeWork } from './hash-tree-scheduler.ts';
import { WallClock } from './wall-clock.ts';

type Environment = RegistryServiceOptions['environment'] & { date(): number };
type Done = (result: CallResult) => void;

const unsupported = (): Promise<never> =>
  Promise.reject(new HoldfastError('invalid-argument', 'this call needs a real cluster'));

export class DirectNode implements ServedNode {
  readonly id = 'test' as NodeId;
  readonly level: number = NEWEST_LEVEL;
  readonly service: RegistryService;
  readonly changeMembership: typeof unsupported = unsupported;
  readonly transfer: typeof unsupported = unsupported;
  appliedIndex = 1;
  readonly #registry: RegistryStateMachine;
  readonly #environment: Environment;
  readonly #origin: number;
  readonly #timing = new CallTiming();
  #cancelTimer: (() => void) | undefined;

  constructor(registry: RegistryStateMachine, clusterName: string, environment: Environment) {
    this.#registry = registry;
    this.#environment = environment;
    this.#origin = environment.now();
    runTreeWork(registry, { setTimer: (_, work) => environment.setTimer(0, work) });
    const parts = { registry, clusterName, environment, maintain: unsupported };
    this.service = new RegistryService({ ...parts, node: this });
    this.#begin();
  }

  /** Drops all data, and takes the present date, which may be an earlier one. */
  restartFrom(unused: RegistryStateMachine): void {
    this.#registry.restartFrom(unused);
    this.appliedIndex = Math.max(this.appliedIndex, this.#registry.view.revision) + 1;
    this.#begin();
    this.#applyDue();
  }

  #begin(): void {
    const [registry, time] = [this.#registry, this.#time];
    registry.levelRaised(NEWEST_LEVEL, { index: this.appliedIndex, term: 1, time });
    const dates = new WallClock(() => this.#environment.date(), registry);
    dates.read(dates.write(time), time);
    registry.datedBy(dates);
    for (const command of registry.leaderSide.opening()) this.#apply(command);
    registry.leaderSide.elected(time);
  }

  /** Always current, or the first request after a jump of the time would count as slow. */
  get clock(): CallTiming {
    this.#timing.read(this.#environment.now());
    return this.#timing;
  }

  propose(command: Uint8Array, done: Done): void {
    this.#later(() => done({ type: 'ok', payload: this.#apply(command) }));
  }

  leaderQuery(request: Uint8Array, done: Done): void {
    const { leaderSide } = this.#registry;
    this.#later(() => done({ type: 'ok', payload: leaderSide.query(request, this.#time) }));
  }

  readBarrier(_consistency: unknown, done: (error: undefined) => void): void {
    this.#later(() => done(undefined));
  }

  status(): NodeStatus {
    const { id, appliedIndex, level } = this;
    return {
      ...bootstrapStatus({ phase: 'starting', bootstrap: undefined, opening: undefined }),
      id,
      address: id,
      clusterId: id,
      storeId: id,
      store: 'test',
      role: 'leader',
      ready: true,
      leader: id,
      leaderAddress: id,
      appliedIndex,
      level: { level, newestLevel: level, waitsFor: undefined, members: [] },
    };
  }

  get #time(): number {
    return Math.floor(this.#environment.now() - this.#origin);
  }

  #apply(command: Uint8Array): Uint8Array {
    return this.#registry.apply(command, { index: ++this.appliedIndex, term: 1, time: this.#time });
  }

  #later(serve: () => void): void {
    this.#environment.defer(() => {
      this.#applyDue();
      serve();
      this.#applyDue();
    });
  }

  readonly #applyDue = (): void => {
    const { leaderSide } = this.#registry;
    for (let command; (command = leaderSide.due(this.#time));) this.#apply(command);
    this.service.applied();
    this.#cancelTimer?.();
    const delayMs = Math.max(1, leaderSide.nextDueAt - this.#time);
    this.#cancelTimer = this.#environment.setTimer(delayMs, this.#applyDue);
  };
}
