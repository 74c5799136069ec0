/** A separate process that runs simulations with a bug. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { PlantedSources } from './planting.ts';
import type { PlannedRun } from './search-plan.ts';
import type { FromTrial, RunReport, ShrinkReport, ToTrial } from './trial-messages.ts';

const MAIN = fileURLToPath(new URL('trial-main.js', import.meta.url));
/** Only the end of a dead process's error output is shown. */
const KEPT_ERROR_CHARS = 2_000;

/** The process died, or was killed because it took too long. */
export class TrialOver extends Error {
  override readonly name = 'TrialOver';
}

function start(): { readonly child: ChildProcess; readonly lastWords: () => string } {
  const child = fork(MAIN, [], { stdio: ['ignore', 'ignore', 'pipe', 'ipc'] });
  // Ignored: the code that waits for a response is notified of the process's exit.
  child.on('error', () => {});
  let said = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    said = (said + text).slice(-KEPT_ERROR_CHARS);
  });
  return { child, lastWords: () => said.trim() };
}

export class Trial {
  readonly #child: ChildProcess;
  readonly #lastWords: () => string;

  private constructor(child: ChildProcess, lastWords: () => string) {
    this.#child = child;
    this.#lastWords = lastWords;
  }

  static async begin(sources: PlantedSources, limitMs: number): Promise<Trial> {
    const { child, lastWords } = start();
    const trial = new Trial(child, lastWords);
    await trial.#ask({ type: 'simulate', sources }, limitMs);
    return trial;
  }

  /** @throws TrialOver when the process dies, or takes longer than `limitMs` */
  async run(planned: PlannedRun, limitMs: number): Promise<RunReport> {
    const response = await this.#ask({ type: 'run', ...planned }, limitMs);
    if (response.type !== 'ran') throw new TrialOver(`it responded with ${response.type}`);
    return response;
  }

  /** Shrinks the last run, which had a violation. @throws TrialOver */
  async shrink(forMs: number, limitMs: number): Promise<ShrinkReport> {
    const response = await this.#ask({ type: 'shrink', forMs }, limitMs);
    if (response.type !== 'shrunk') throw new TrialOver(`it responded with ${response.type}`);
    return response;
  }

  end(): void {
    this.#child.kill('SIGKILL');
  }

  async #ask(message: ToTrial, limitMs: number): Promise<FromTrial> {
    const child = this.#child;
    if (!child.connected) throw new TrialOver(`it died: ${this.#lastWords()}`);
    const stop = new AbortController();
    const timer = setTimeout(() => child.kill('SIGKILL'), limitMs);
    try {
      child.send(message);
      const died = once(child, 'exit', { signal: stop.signal }).then(() => undefined);
      const responded = once(child, 'message', { signal: stop.signal });
      const outcome = await Promise.race([responded, died]);
      if (outcome === undefined) {
        const why = this.#lastWords();
        throw new TrialOver(why === '' ? `no response within ${limitMs} ms` : why);
      }
      return (outcome as [FromTrial])[0];
    } finally {
      clearTimeout(timer);
      stop.abort();
    }
  }
}
