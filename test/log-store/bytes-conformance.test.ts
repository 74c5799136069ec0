import { test } from 'node:test';
import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { logStoreOn } from '../../src/log-store/index.ts';
import { SlowBytes } from './slow-bytes.ts';

testLogStore({ test, create: () => logStoreOn(new SlowBytes()), durable: false });
