/**
 * Why fencing matters. A lock holder pauses so long that its session expires. A second holder takes
 * the lock and writes. Then the first wakes up and writes too, still believing that it holds the
 * lock. A resource that remembers the largest token it has seen rejects this write; one that does
 * not loses the second holder's work.
 *
 * npm run example fencing
 */
import { Holdfast, MemoryLogStore } from 'holdfast';

/**
 * A resource that a lock guards, such as a file on shared storage. It does not know about locks.
 */
class Resource {
  content = 'empty';
  write(text: string): void {
    this.content = text;
  }
}

/** A resource that remembers the largest fencing token and rejects smaller ones. */
class FencedResource extends Resource {
  #largest = 0;
  writeWith(token: number, text: string): void {
    if (token < this.#largest) throw new Error(`token ${token} is older than ${this.#largest}`);
    this.#largest = token;
    this.write(text);
  }
}

await using node = await Holdfast.start({
  id: 'a',
  listen: '127.0.0.1:0',
  store: new MemoryLogStore(),
});
const { registry } = node;
const plain = new Resource();
const fenced = new FencedResource();

// The first holder takes the lock and then freezes, as in a long pause of the garbage collector or
// of a virtual machine: it neither renews its session nor checks its signal.
const session = await registry.openSession({ ttl: '1s', keepAlive: false });
const first = await session.lock('file');
console.log(`first holds the lock with token ${first.token}, and pauses`);

// The second holder waits, and gets the lock when the session of the first has expired.
await registry.withLock('file', {}, async (second) => {
  console.log(`second holds the lock with token ${second.token}: it grew`);
  await Promise.resolve();
  plain.write('the work of the second');
  fenced.writeWith(second.token, 'the work of the second');
});

// The first holder wakes up and still believes that it holds the lock.
plain.write('the stale work of the first');
console.log(`without fencing the resource holds: ${plain.content}`);
try {
  fenced.writeWith(first.token, 'the stale work of the first');
} catch {
  console.log(`the fenced resource rejected token ${first.token}`);
}
console.log(`with fencing the resource holds: ${fenced.content}`);

// The registry itself is fenced: it rejects a write for a session that has ended.
const rejection = await registry.put('file', 'stale', { session }).catch((error: unknown) => error);
const { code = 'nothing' } = rejection as { readonly code?: string };
console.log(`the registry rejects the first one's put with: ${code}`);
