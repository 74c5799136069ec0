import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { conformanceTest as test } from '../support/conformance.ts';
import { createSqlite, module } from './stores.ts';

testLogStore({ test, create: createSqlite, module, exportName: 'createSqlite' });
