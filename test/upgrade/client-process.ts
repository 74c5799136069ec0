/** A process of clients, as its parent sees it. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Guard } from '../../jepsen-lite/real/guard.ts';
import type { ClientSettings, FromClients, ToClients } from './client-messages.ts';
import type { GuardedResource } from './guarded-resource.ts';

const MAIN = fileURLToPath(new URL('./client-main.js', import.meta.url));

export type Stage = 'running' | 'stopped' | 'finished';

export class ClientProcess {
  readonly #process: ChildProcess;
  readonly #reached = new Set<Stage>();
  /** The error that the process reported, or its unexpected exit. */
  #failure: string | undefined = undefined;
  #changed: () => void = () => undefined;

  constructor(settings: ClientSettings, resource: GuardedResource, guard: Guard) {
    this.#process = fork(MAIN, [JSON.stringify(settings)]);
    const { pid } = this.#process;
    if (pid !== undefined) guard.begun(pid);
    this.#process.on('message', (message: FromClients) => this.#take(message, resource));
    this.#process.on('exit', (code) => {
      if (pid !== undefined) guard.ended(pid);
      this.#fail(`the process of clients ended with code ${code}`);
    });
  }

  post(message: ToClients): void {
    // A process that is gone has already reported why.
    if (this.#process.connected) this.#process.send(message, () => undefined);
  }

  /** @throws when the clients failed, or take longer */
  async reaches(stage: Stage, patienceMs: number): Promise<void> {
    const timer = setTimeout(() => {
      this.#fail(`clients were not ${stage} within ${patienceMs} ms`);
    }, patienceMs);
    while (!this.#reached.has(stage) && this.#failure === undefined) {
      await new Promise<void>((resolve) => (this.#changed = resolve));
    }
    clearTimeout(timer);
    if (this.#failure !== undefined) throw new Error(this.#failure);
  }

  async end(): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    const over = once(this.#process, 'exit');
    this.#process.kill('SIGKILL');
    await over;
  }

  #take(message: FromClients, resource: GuardedResource): void {
    if (message.type === 'access') {
      this.post({ type: 'accessed', id: message.id, output: resource.access(message) });
    } else if (message.type === 'failed') {
      this.#fail(message.message);
    } else {
      this.#reached.add(message.type);
      this.#changed();
    }
  }

  #fail(message: string): void {
    this.#failure ??= message;
    this.#changed();
  }
}
