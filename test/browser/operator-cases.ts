/** What an operator does on the live page, for each way of opening it. */
import { testEditor } from './editor-tests.ts';
import { testLocks } from './lock-tests.ts';
import { eachWay } from './real-page.ts';

eachWay((real, hasLogins) => {
  testLocks(real, hasLogins);
  testEditor(real, hasLogins);
});
