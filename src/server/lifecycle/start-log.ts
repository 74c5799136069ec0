/** Explains a slow start in one line on standard error, if the option `log` is not set. */
import { oneLine } from '../../base/index.ts';
import { clearTimeout, printToStderr, setTimeout } from '../../system/index.ts';
import type { NodeLogger, NodeId } from '../../node/index.ts';
import type { ResolvedOptions } from './server-options.ts';

const WARN_AFTER_MS = 5_000;

export class StartLog {
  #timer: NodeJS.Timeout | undefined = undefined;

  constructor({ id, environment }: ResolvedOptions, kept: NodeLogger) {
    if (kept.isRedirected || environment !== undefined) return;
    this.#timer = setTimeout(() => warnOfSlowStart(id, kept), WARN_AFTER_MS);
  }

  /** Cancels the message. Call it when the start has succeeded or failed. */
  end(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}

function warnOfSlowStart(id: NodeId, kept: NodeLogger): void {
  const known = [kept.newest('info'), kept.newest('error') ?? kept.newest('warn')];
  const why = known.filter((line) => line !== undefined).join('; ');
  const more = 'give Holdfast.start a function as `log` to read more';
  printToStderr(`holdfast: ${id} has not started yet: ${oneLine(why)} (${more})`);
}
