import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { conformanceTest } from '../support/conformance.ts';
import { IS_QUICK } from '../support/forms.ts';
import { createLevel, module } from './stores.ts';

/** The short form runs this case only for the other stores, where it takes a third of the time. */
const SLOWEST = 'a short write or a failed system call';

function test(name: string, run: () => Promise<void>): void {
  if (!(IS_QUICK && name.includes(SLOWEST))) conformanceTest(name, run);
}

testLogStore({ test, create: createLevel, module, exportName: 'createLevel' });
