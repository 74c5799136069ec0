/** Test frameworks replace the global timers and the date, before or after holdfast is imported. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { connect } from '../../src/client/index.ts';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

const NAMES = [
  'setTimeout',
  'clearTimeout',
  'setInterval',
  'clearInterval',
  'setImmediate',
  'clearImmediate',
  'queueMicrotask',
] as const;

const never = (): unknown => ({ ref: () => undefined, unref: () => undefined });

/** Replaces the timers with ones that never fire, and freezes the date. */
function fakeTimers(): () => void {
  const real = Object.fromEntries(NAMES.map((name) => [name, globalThis[name]]));
  const { Date } = globalThis;
  for (const name of NAMES) Object.assign(globalThis, { [name]: never });
  globalThis.Date = class extends Date {
    static override now(): number {
      return 0;
    }
  } as DateConstructor;
  return () => void Object.assign(globalThis, real, { Date });
}

test('[API-160] a node and its clients work while a test fakes the global timers', async () => {
  const [listen = ''] = await freeAddresses(1);
  const options = { id: 'a', listen, settings: SETTINGS };
  const restore = fakeTimers();
  try {
    await using node = await Holdfast.start({ ...options, store: new MemoryLogStore() });
    await node.registry.put('k', '1');
    await using client = await connect({ endpoints: [listen] });
    await client.registry.withLock('job', {}, async () => {
      await client.registry.put('k', '2');
    });
    assert.equal((await node.registry.get('k'))?.text(), '2');
  } finally {
    restore();
  }
});

test('[API-160] timers that were faked before the import are rejected, with what to do', () => {
  const entry = import.meta.resolve('holdfast');
  const program = `
    import timers from 'node:timers';
    const real = timers.setTimeout;
    timers.setTimeout = Object.assign(() => undefined, { clock: {} });
    const { Holdfast, MemoryLogStore } = await import(${JSON.stringify(entry)});
    const options = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() };
    await Holdfast.start(options).catch((error) => console.log(error.code, error.message));
  `;
  const printed = execFileSync(process.execPath, ['--input-type=module', '-e', program], {
    encoding: 'utf8',
  });
  assert.match(printed, /^invalid-argument .*import holdfast first/);
});
