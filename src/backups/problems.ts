/** The failures of the tasks on a storage, for the log and the status. */
import { messageOf, oneLine } from '../base/index.ts';
import type { Environment } from '../node/index.ts';

export type Task = 'access' | 'own' | 'heartbeat' | 'save' | 'thin';

const LOG_AGAIN_MS = 300_000;
const FAILURES: Readonly<Record<Task, string>> = {
  access: 'cannot use the backups in',
  own: 'cannot use the backups in',
  heartbeat: 'cannot use the backups in',
  save: 'cannot save a backup in',
  thin: 'cannot delete old backups in',
};

export class Problems {
  readonly #environment: Environment;
  readonly #address: string;
  readonly #note: () => string;
  /** The tasks whose last attempt has failed. */
  readonly #texts = new Map<Task, string>();
  readonly #loggedAtMs = new Map<string, number>();

  /** @param note returns what each line adds */
  constructor(environment: Environment, address: string, note: () => string) {
    this.#environment = environment;
    this.#address = address;
    this.#note = note;
  }

  /** The oldest that lasts; '' if there is none. */
  get first(): string {
    const [text = ''] = this.#texts.values();
    return text;
  }

  clear(): void {
    this.#texts.clear();
  }

  /** @param error undefined after a success */
  readonly report = (task: Task, error: unknown): void => {
    const environment = this.#environment;
    if (error === undefined) {
      if (this.#texts.delete(task)) environment.log('info', `${this.#address} works again`);
      return;
    }
    const text = `${FAILURES[task]} ${this.#address}: ${oneLine(messageOf(error))}`;
    this.#texts.set(task, text);
    const kind = `${FAILURES[task]} ${Object(error).code}`;
    if (environment.now() < (this.#loggedAtMs.get(kind) ?? -Infinity) + LOG_AGAIN_MS) return;
    this.#loggedAtMs.set(kind, environment.now());
    environment.log('error', `${text}${this.#note()}. This process keeps trying`);
  };

  /** Resolves to whether `work` has succeeded. */
  readonly attempt = async (
    task: Task,
    signal: AbortSignal,
    work: () => Promise<unknown>,
  ): Promise<boolean> => {
    try {
      await work();
      this.report(task, undefined);
      return true;
    } catch (error) {
      if (!signal.aborted) this.report(task, error ?? 'no reason');
      return false;
    }
  };
}
