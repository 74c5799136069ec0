/** Links with delay and limited bandwidth, as relays on the loopback interface. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

/** One direction of a link. All its connections share one queue, which never drops a byte. */
export class Link {
  delayMs = 0;
  bytesPerMs: number = Infinity;
  carriedBytes = 0;
  #freeAt = 0;
  readonly #queue: { readonly dueAt: number; readonly deliver: () => void }[] = [];

  join(source: Socket, sink: Socket): void {
    source.on('data', (bytes: Buffer) => this.#carry(bytes.length, () => sink.write(bytes)));
    source.on('error', () => undefined).on('close', () => this.#carry(0, () => sink.end()));
  }

  #carry(bytes: number, deliver: () => void): void {
    this.carriedBytes += bytes;
    this.#freeAt = Math.max(this.#freeAt, performance.now()) + bytes / this.bytesPerMs;
    if (this.#queue.push({ dueAt: this.#freeAt + this.delayMs, deliver }) === 1) this.#deliverDue();
  }

  #deliverDue(): void {
    const queue = this.#queue;
    while (queue[0] !== undefined && queue[0].dueAt <= performance.now()) queue.shift()!.deliver();
    if (queue[0] === undefined) return;
    setTimeout(() => this.#deliverDue(), Math.max(1, queue[0].dueAt - performance.now()));
  }
}

/** Forwards a port to `target`. Returns a function that stops listening. */
export async function relay(
  port: number,
  target: number,
  there: Link,
  back: Link,
): Promise<() => void> {
  const server = createServer({ noDelay: true }, (outer) => {
    const inner = connect({ host: '127.0.0.1', port: target, noDelay: true });
    there.join(outer, inner);
    back.join(inner, outer);
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return () => void server.close();
}
