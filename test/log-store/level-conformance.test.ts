import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { conformanceTest } from '../support/conformance.ts';
import { runsThird } from '../support/thirds.ts';
import { createLevel, module } from './stores.ts';

/** This case takes three times as long as with the other stores. */
const SLOWEST = 'a short write or a failed system call';

function test(name: string, run: () => Promise<void>): void {
  if (runsThird(2) || !name.includes(SLOWEST)) conformanceTest(name, run);
}

testLogStore({ test, create: createLevel, module, exportName: 'createLevel' });
