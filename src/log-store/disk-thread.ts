/**
 * A thread that writes and syncs files. Unlike the thread pool, it has no other work, and it can be
 * waited for. Writes reach it in shared memory: a message would add 0.03 ms to a write of 0.14 ms.
 */
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import type { MessagePort } from 'node:worker_threads';
import { setImmediate } from '../system/index.ts';

export interface DiskWrite {
  readonly file: number;
  readonly bytes: Uint8Array;
  readonly at: number;
  /** Whether `fdatasync` follows the write. */
  readonly syncs: boolean;
}

export type DiskCall =
  | { readonly type: 'create' | 'syncNames'; readonly path: string }
  | { readonly type: 'rename'; readonly path: string; readonly to: string };

/** The properties of the system's error, which a cloned `Error` would lose. */
type Failure = { readonly message: string };

/** The thread has not started yet, cannot start, or has ended. */
const ABSENT = 0;
const READY = 1;
const BUSY = 2;
/**
 * A longer write goes in a message, for which it is copied into new memory. With 2 MiB, that made
 * puts of 64 KiB a fifth slower. Pages of this memory cost nothing until they are used.
 */
const SHARED_BYTES = 16 * 1024 * 1024;

/** The source is text, so that a program's bundle needs no second file. */
const SOURCE = `
const fs = process.getBuiltinModule('node:fs');
const { receiveMessageOnPort, workerData } = process.getBuiltinModule('node:worker_threads');
const { port, state, numbers, shared } = workerData;
const calls = {
  write({ bytes = shared }) {
    const [file, length, at, syncs] = numbers;
    for (let done = 0; done < length; ) {
      done += fs.writeSync(file, bytes, done, length - done, at + done);
    }
    if (syncs) fs.fdatasyncSync(file);
  },
  create: ({ path }) => fs.closeSync(fs.openSync(path, 'w', 0o600)),
  rename: ({ path, to }) => fs.renameSync(path, to),
  syncNames({ path }) {
    const directory = fs.openSync(path, 'r');
    try {
      fs.fsyncSync(directory);
    } finally {
      fs.closeSync(directory);
    }
  },
};
for (;;) {
  Atomics.store(state, 0, ${READY});
  Atomics.notify(state, 0);
  while (Atomics.load(state, 0) === ${READY}) Atomics.wait(state, 0, ${READY});
  const call = receiveMessageOnPort(port)?.message ?? { type: 'write' };
  try {
    calls[call.type](call);
  } catch (error) {
    port.postMessage({ ...error, message: error.message });
  }
}
`;

export class DiskThread {
  readonly #state = new Int32Array(new SharedArrayBuffer(4));
  readonly #numbers = new Float64Array(new SharedArrayBuffer(32));
  readonly #shared = new Uint8Array(new SharedArrayBuffer(SHARED_BYTES));
  readonly #port: MessagePort;
  readonly #worker: Worker | undefined;
  #hasTask = false;
  /** Set from a result that came at once, until the event loop has gone on. */
  #nextIteration: Promise<void> | undefined = undefined;

  /** A thread that cannot start, as under `--permission`, never becomes ready. */
  constructor() {
    const { port1, port2: port } = new MessageChannel();
    this.#port = port1;
    // Deno's threads do not share their file descriptors.
    if ('deno' in process.versions) return;
    try {
      this.#worker = new Worker(SOURCE, {
        eval: true,
        // The program's preloaded modules must not run again.
        execArgv: [],
        env: {},
        workerData: { port, state: this.#state, numbers: this.#numbers, shared: this.#shared },
        transferList: [port],
      });
    } catch {
      return;
    }
    const ended = (): void => this.#setState(ABSENT);
    this.#worker.on('error', ended).on('exit', ended).unref();
  }

  get hasTask(): boolean {
    return this.#hasTask;
  }

  get isReady(): boolean {
    return !this.#hasTask && Atomics.load(this.#state, 0) === READY;
  }

  /** Blocks until the write is done, but at most for `waitMs`. The thread must be ready. */
  write({ file, bytes, at, syncs }: DiskWrite, waitMs: number): Promise<void> {
    this.#numbers.set([file, bytes.length, at, Number(syncs)]);
    if (bytes.length <= SHARED_BYTES) {
      this.#shared.set(bytes);
    } else {
      // A view would be cloned with its whole buffer.
      const copy = new Uint8Array(bytes);
      this.#port.postMessage({ type: 'write', bytes: copy }, [copy.buffer]);
    }
    return this.#run(waitMs);
  }

  /** The thread must be ready. */
  call(call: DiskCall): Promise<void> {
    this.#port.postMessage(call, []);
    return this.#run(0);
  }

  /** A task that is still running fails. */
  end(): void {
    void this.#worker?.terminate();
  }

  async #run(waitMs: number): Promise<void> {
    this.#hasTask = true;
    this.#setState(BUSY);
    if (waitMs > 0) Atomics.wait(this.#state, 0, BUSY, waitMs);
    if (Atomics.load(this.#state, 0) !== BUSY) {
      // Each result starts the next write of a backlog, so a series would block the event loop.
      if (this.#nextIteration === undefined) this.#awaitNextIteration();
      else await this.#nextIteration;
    }
    // A pending `waitAsync` does not keep the process alive.
    this.#worker?.ref();
    // The notification of the previous task may arrive late, so a wakeup proves nothing.
    while (Atomics.load(this.#state, 0) === BUSY) {
      await Atomics.waitAsync(this.#state, 0, BUSY).value;
    }
    this.#worker?.unref();
    this.#hasTask = false;
    if (Atomics.load(this.#state, 0) === ABSENT) throw new Error('the disk thread has ended');
    const failure = receiveMessageOnPort(this.#port)?.message as Failure | undefined;
    if (failure !== undefined) throw Object.assign(new Error(failure.message), failure);
  }

  #awaitNextIteration(): void {
    this.#nextIteration = new Promise((resolve) => {
      setImmediate(() => {
        this.#nextIteration = undefined;
        resolve();
      });
    });
  }

  #setState(state: number): void {
    Atomics.store(this.#state, 0, state);
    Atomics.notify(this.#state, 0);
  }
}
