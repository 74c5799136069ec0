import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { conformanceTest as test } from '../support/conformance.ts';
import { createLevel, module } from './stores.ts';

testLogStore({ test, create: createLevel, module, exportName: 'createLevel' });
