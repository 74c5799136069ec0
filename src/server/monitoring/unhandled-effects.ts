/** Detects state machine effects that are stuck because the leader has no handler for them. */
import type { Environment } from '../../node/index.ts';
import type { RegistryView } from '../../registry/index.ts';

/**
 * The interval between checks. An effect that is pending at two consecutive checks counts as stuck.
 */
const CHECK_INTERVAL_MS = 1_000;

interface UnhandledEffectsOptions {
  readonly registry: Pick<RegistryView, 'machines' | 'machineOf'>;
  readonly environment: Pick<Environment, 'setTimer' | 'log'>;
  readonly isLeader: () => boolean;
}

/**
 * Logs a warning about stuck effects, but only once per leadership, since programs may also fetch
 * and acknowledge effects themselves.
 */
export class UnhandledEffects {
  readonly #options: UnhandledEffectsOptions;
  /** For each machine without an effect handler, its oldest pending effect at the last check. */
  #waiting: ReadonlyMap<string, string> = new Map();
  #stuck: ReadonlySet<string> = new Set();
  readonly #logged = new Set<string>();
  #cancelTimer: () => void = () => undefined;

  constructor(options: UnhandledEffectsOptions) {
    this.#options = options;
    if (options.registry.machines.known.size > 0) this.#scheduleCheck();
  }

  /** Whether this machine has pending effects without a handler. */
  has(machine: string): boolean {
    return this.#stuck.has(machine);
  }

  stop(): void {
    this.#cancelTimer();
  }

  #scheduleCheck(): void {
    const check = (): void => {
      this.#check();
      this.#scheduleCheck();
    };
    this.#cancelTimer = this.#options.environment.setTimer(CHECK_INTERVAL_MS, check);
  }

  #check(): void {
    const { registry, environment, isLeader } = this.#options;
    const leads = isLeader();
    if (!leads) this.#logged.clear();
    const names = leads ? Array.from(registry.machines.inForce.keys()) : [];
    const waiting = names.flatMap((name): [string, string][] => {
      const oldest = registry.machineOf(name)?.unhandled;
      return oldest === undefined ? [] : [[name, oldest]];
    });
    const stuck = waiting.filter(([name, oldest]) => this.#waiting.get(name) === oldest);
    this.#waiting = new Map(waiting);
    this.#stuck = new Set(stuck.map(([name]) => name));
    for (const name of this.#stuck) {
      if (this.#logged.has(name)) continue;
      this.#logged.add(name);
      const remedy = 'call `node.machine(definition).effects(handler)` on every node';
      const text = `side effects of state machine ${name} are pending`;
      environment.log('warn', `${text}, but this node has no handler for them: ${remedy}`);
    }
  }
}
