/**
 * Increments a counter under a lock of the service at the URL in its first argument. It is a
 * `node` that serves HTTP, a client `program` that reads lines, or a `command` for one increment.
 */
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const [url, mode] = process.argv.slice(2);

async function call(path: string): Promise<number[]> {
  return (await (await fetch(`${url}/${path}`)).json()) as number[];
}

/** Resolves to the new sum. Tries again if the service rejects the write. */
async function increment(): Promise<number> {
  for (; ; await sleep(20)) {
    const [token, seen = 0] = await call('acquire');
    if (token === undefined) continue;
    console.error(`jepsen-lite: acquired counter ${token}`);
    await sleep(100);
    const [sum] = await call(`write/${token}/${seen + 1}`);
    console.error('jepsen-lite: released counter');
    await call(`release/${token}`);
    if (sum !== undefined) return sum;
  }
}

if (mode === 'node') {
  const server = createServer((_, response) => {
    void increment().then((sum) => response.end(String(sum)));
  });
  server.listen(Number(process.env['PORT']), '127.0.0.1');
} else if (mode === 'command') {
  console.log(await increment());
} else {
  for await (const _ of createInterface({ input: process.stdin })) {
    console.log(JSON.stringify({ output: await increment() }));
  }
}
