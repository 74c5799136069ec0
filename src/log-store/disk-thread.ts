/** A thread that writes and syncs files. Unlike the thread pool, it can be waited for. */
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import type { MessagePort } from 'node:worker_threads';

export interface DiskTask {
  readonly file: number;
  readonly bytes: Uint8Array;
  readonly at: number;
  /** Whether `fdatasync` follows the write. */
  readonly syncs: boolean;
}

/** The properties of the system's error, which a cloned `Error` would lose. */
type Failure = { readonly message: string } | undefined;

const BUSY = 0;
const READY = 1;

/** The source is text, so that a program's bundle needs no second file. */
const SOURCE = `
const { fdatasyncSync, writeSync } = process.getBuiltinModule('node:fs');
const { port, state } = process.getBuiltinModule('node:worker_threads').workerData;
port.on('message', ({ file, bytes, at, syncs }) => {
  let failure;
  try {
    for (let done = 0; done < bytes.length; ) {
      done += writeSync(file, bytes, done, bytes.length - done, at + done);
    }
    if (syncs) fdatasyncSync(file);
  } catch (error) {
    failure = { ...error, message: error.message };
  }
  port.postMessage(failure);
  Atomics.store(state, 0, ${READY});
  Atomics.notify(state, 0);
});
Atomics.store(state, 0, ${READY});
`;

export class DiskThread {
  readonly #state = new Int32Array(new SharedArrayBuffer(4));
  readonly #port: MessagePort;
  #settle: ((failure: Failure) => void) | undefined;

  /** A thread that cannot start, as under `--permission`, never becomes ready. */
  constructor() {
    const { port1, port2: port } = new MessageChannel();
    this.#port = port1;
    port1.on('message', (failure: Failure) => this.#finish(failure)).unref();
    const workerData = { port, state: this.#state };
    // The program's preloaded modules must not run again.
    const options = { eval: true, execArgv: [], env: {}, workerData, transferList: [port] };
    try {
      new Worker(SOURCE, options).on('error', (error: Error) => this.#failed(error)).unref();
    } catch (error) {
      this.#failed(error as Error);
    }
  }

  get hasTask(): boolean {
    return this.#settle !== undefined;
  }

  get isReady(): boolean {
    return !this.hasTask && Atomics.load(this.#state, 0) === READY;
  }

  /** Blocks until the task is done, but at most for `waitMs`. The thread must be ready. */
  run(task: DiskTask, waitMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      // A view would be cloned with its whole buffer.
      const bytes = new Uint8Array(task.bytes);
      this.#settle = (failure) => {
        if (failure === undefined) resolve();
        else reject(Object.assign(new Error(failure.message), failure));
      };
      Atomics.store(this.#state, 0, BUSY);
      this.#port.ref();
      this.#port.postMessage({ ...task, bytes }, [bytes.buffer]);
      Atomics.wait(this.#state, 0, BUSY, waitMs);
      const response = receiveMessageOnPort(this.#port);
      if (response !== undefined) this.#finish(response.message as Failure);
    });
  }

  /** Ends the thread, which must have no task. */
  close(): void {
    this.#port.close();
  }

  #failed({ message }: Error): void {
    Atomics.store(this.#state, 0, BUSY);
    this.#finish({ message });
  }

  #finish(failure: Failure): void {
    this.#port.unref();
    this.#settle?.(failure);
    this.#settle = undefined;
  }
}
