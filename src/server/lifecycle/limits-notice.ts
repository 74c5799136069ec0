import type { Environment } from '../../node/index.ts';
import type { RegistryLimits } from '../../registry/index.ts';
import { commandBytesFor } from '../requests/command-size.ts';

/**
 * The delay before the limits are compared, so that a newly started cluster can first adopt the
 * limits that its nodes were started with.
 */
const SETTLE_MS = 2_000;

export interface LimitsNoticeOptions {
  /** The active limits in this node's applied state. Each change creates a new object. */
  readonly activeLimits: () => RegistryLimits;
  /** The limits that this node was started with. */
  readonly configured: Partial<RegistryLimits>;
  readonly settings: { readonly maxCommandBytes: number };
  readonly environment: Pick<Environment, 'setTimer' | 'log'>;
}

/** Warns when the cluster's limits differ from this node's, or need a larger `maxCommandBytes`. */
export class LimitsNotice {
  readonly #options: LimitsNoticeOptions;
  #seen: RegistryLimits | undefined = undefined;
  #cancelTimer: () => void = () => undefined;

  constructor(options: LimitsNoticeOptions) {
    this.#options = options;
  }

  /** Schedules a comparison if the active limits have changed. Call it after applying entries. */
  applied(): void {
    const { activeLimits, environment } = this.#options;
    const limits = activeLimits();
    if (limits === this.#seen) return;
    this.#seen = limits;
    this.#cancelTimer();
    this.#cancelTimer = environment.setTimer(SETTLE_MS, () => this.#log());
  }

  stop(): void {
    this.#cancelTimer();
  }

  #log(): void {
    const { activeLimits, configured, settings, environment } = this.#options;
    const limits = activeLimits();
    const needed = commandBytesFor(limits, settings.maxCommandBytes);
    if (needed !== undefined) {
      const rule = `values of maxValueBytes (${limits.maxValueBytes}) do not fit in a command`;
      environment.log(
        'warn',
        `${rule}: start all nodes with the setting maxCommandBytes=${needed}`,
      );
    }
    const names = Object.keys(configured) as (keyof RegistryLimits)[];
    const differing = names.filter((name) => configured[name] !== limits[name]);
    if (differing.length === 0) return;
    const shown = differing.map((name) => `${name} is ${limits[name]}, not ${configured[name]}`);
    environment.log(
      'warn',
      `the cluster's limits apply, not those this node was started with: ${shown.join('; ')}; ` +
        'start all nodes with the same, or change them with "holdfast limits set"',
    );
  }
}
