/**
 * `node test/adapters/login-speed.mjs [SESSIONS ...]`, after a build: measures logins in a full
 * store with the default bound, where each one ends the least recently used session.
 */
import { EventEmitter } from 'node:events';
import { sessionStore } from '../../dist/adapters/express/session.js';
import { Holdfast, MemoryLogStore } from '../../dist/src/index.js';

/** Enough for two searches for the oldest sessions in the largest store. */
const LOGINS = 10_000;
const IN_FLIGHT = 100;
const LIMIT_BYTES_PER_KEY = 4_096;
const data = { cookie: { originalMaxAge: 30 * 86_400_000 }, user: 'ada' };

async function repeat(count, call) {
  let left = count;
  const caller = async () => {
    while (left-- > 0) await call(crypto.randomUUID());
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, caller));
}

async function measure(sessions) {
  const node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: { maxStateBytes: sessions * LIMIT_BYTES_PER_KEY },
    registry: { requestTimeout: '1m' },
    log() {},
  });
  const put = (id) => node.registry.put(`express-sessions/${id}/000`, data, { ttl: '30d' });
  // The second write makes a session count as used.
  await repeat(sessions, (id) => Promise.all([put(id), put(id)]));
  const store = sessionStore({ Store: EventEmitter }, node.registry);
  const times = [];
  const before = process.cpuUsage();
  await repeat(LOGINS, async (id) => {
    const beganAt = performance.now();
    await store.set(id, { ...data });
    await store.touch(id, await store.get(id));
    times.push(performance.now() - beganAt);
  });
  const { user, system } = process.cpuUsage(before);
  times.sort((a, b) => a - b);
  await node.jobs.queue('mails').add('hello');
  console.log({
    sessions: await node.registry.count({ prefix: 'express-sessions/' }),
    processorMicroseconds: Math.round((user + system) / LOGINS),
    meanMs: Math.round(times.reduce((sum, ms) => sum + ms) / LOGINS),
    medianMs: Math.round(times[LOGINS / 2]),
    longestMs: Math.round(times.at(-1)),
  });
  await node.stop();
}

const given = process.argv.slice(2).map(Number);
for (const sessions of given.length > 0 ? given : [10_000, 100_000]) await measure(sessions);
