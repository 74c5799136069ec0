/** Makes each iteration of this process's event loop long, as the requests of a web server do. */
import { MessageChannel } from 'node:worker_threads';

/** Blocks the thread without using a core. */
export function block(forMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs);
}

/**
 * Blocks once in each poll phase, where a port's messages arrive among those of the sockets. It
 * ends after `forMs`, or when the returned function is called.
 */
export function beginLoad(iterationMs: number, forMs: number): () => void {
  const { port1, port2 } = new MessageChannel();
  let leftMs = forMs;
  // A message that the listener itself posted would arrive in the same iteration.
  const request = (): void => void setImmediate(() => port2.postMessage(null, []));
  port1.on('message', () => {
    if (leftMs <= 0) return port1.close();
    block(iterationMs);
    leftMs -= iterationMs;
    request();
  });
  request();
  return () => void (leftMs = 0);
}
