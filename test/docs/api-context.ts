/** What the examples in the API's comments may use without declaring it. Nothing here is `any`. */

/** The program around the examples, beside `node`, `client` and `registry`. */
export const CONTEXT = `
import type * as H from 'holdfast';
import { defineStateMachine } from 'holdfast';
import { z } from 'zod';

const book = defineStateMachine({
  name: 'orders',
  state: () => ({ best: 0 }),
  apply: (state, { price }: { type: 'offer'; price: number }) => (state.best = price),
});
const calls = client.machine(book);
const mail = z.object({ to: z.string() });
type Guard = { fencingToken: number; signal: AbortSignal };

declare global {
  const z: typeof import('zod').z;
  const readFile: typeof import('node:fs/promises').readFile;
  const Worker: typeof import('node:worker_threads').Worker;
  type ByteStore = H.ByteStore;
  type KeyDifference = H.KeyDifference;

  const definition: typeof book, orders: typeof calls;
  const schema: typeof mail, userSchema: typeof mail;
  const id: string, listen: string, path: string, discover: string, password: string;
  const to: string, report: string, from: number, peers: { a: string };
  const store: H.LogStore, lock: H.Lock, record: H.RegistryRecord, session: H.Session;
  const table: H.Table, watch: H.Watch<H.WatchEvent>, flags: H.RegistryMap<boolean, boolean>;
  const schedule: H.CommandContext<never, { type: 'bill' }>['schedule'];
  const Counters: new () => H.StateMachine;
  const server: import('node:http').Server;
  const pool: { end(): Promise<void> };
  const storage: { write(text: string, guard: Guard): Promise<void> };

  function apply(key: string, value: boolean): void;
  function encode(value: object): Uint8Array;
  function handle(event: H.WatchEvent): Promise<void>;
  function handOutWork(lead: { term: number; signal: AbortSignal }): Promise<void>;
  function remember(revision: number): Promise<void>;
  function runNightlyJob(guard: Guard): Promise<void>;
  function send(data: { to: string }): Promise<void>;
  function sendReport(): Promise<void>;
  function show(event: unknown): void;
  function work(guard: Guard): Promise<void>;
}
`;

/** The user's modules that the example of a source file imports. */
export const MODULES: Readonly<Record<string, string>> = {
  'src/embed/testing/test-service.ts': `// holdfast.mjs
    export const node = Holdfast.service('shop');`,
  'src/log-store/conformance/index.ts': `// my-store.js
    export const createStore = (path: string) => new FileLogStore({ path });`,
  'jepsen-lite/user/test-log-store.ts': `// my-log-store.js
    export declare const MyLogStore: new (directory: string) => import('holdfast').LogStore;`,
};

const ENTRIES = ['', '/adapters/sqlite', '/adapters/level', '/jepsen-lite'];

/** Declares each value that the package exports as a global, in place of its import. */
export async function exportsAsGlobals(): Promise<string> {
  const lines = new Map<string, string>();
  for (const entry of ENTRIES.map((path) => `holdfast${path}`)) {
    for (const name of Object.keys((await import(entry)) as object)) {
      if (!lines.has(name)) lines.set(name, `const ${name}: typeof import('${entry}').${name};`);
    }
  }
  return `declare global {\n${[...lines.values()].join('\n')}\n}\n`;
}
