/** The types of the stores for Express. */
import { EventEmitter } from 'node:events';
import type { Registry } from 'holdfast';
import {
  rateLimitStore,
  type RateLimitStore,
  type RateLimitStoreOptions,
} from 'holdfast/adapters/express-rate-limit';
import { sessionStore, type SessionStoreOptions } from 'holdfast/adapters/express-session';

declare const registry: Registry;
const ofLimiter: RateLimitStoreOptions = { prefix: 'rates/', maxKeys: 10 };
const ofSessions: SessionStoreOptions = { prefix: 'logins/', maxKeys: 10 };
const limiter: RateLimitStore = rateLimitStore(registry, 'login', ofLimiter);
limiter.init({ windowMs: 1_000 });
sessionStore({ Store: EventEmitter }, registry, ofSessions).emit('connect');
