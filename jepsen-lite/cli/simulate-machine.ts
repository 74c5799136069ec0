/** `simulate --machine`: runs the test of a module like the function `simulate` in a program. */
import { startProgress } from '../../src/cli/streams/progress.ts';
import { printJson, printText } from '../../src/cli/output.ts';
import { passedLine } from '../simulation/tally.ts';
import { isClusterTest } from '../user/cluster-test.ts';
import { simulate, type SimulateChoice } from '../user/simulate.ts';
import { endWith } from './exit.ts';
import { machineTestOf } from './machine-flag.ts';
import type { Format } from './options.ts';
import { withProgress } from './progress.ts';

export async function simulateMachine(
  file: string,
  choice: SimulateChoice,
  format: Format,
): Promise<void> {
  const test = await machineTestOf(file);
  const running = isClusterTest(test)
    ? simulate({ ...test, ...choice })
    : simulate({ ...test, ...choice });
  const progress = startProgress();
  const result = await withProgress(progress, () => file, running);
  const { passed, runs, summary, failure, testedNothing = [], lostLocks, warnings } = result;
  progress.end(`${file} done`);
  if (format === 'json') {
    const { seed, violation, path } = failure ?? {};
    printJson({
      type: 'summary',
      passed,
      runs,
      testedNothing,
      lostLocks,
      warnings,
      seed,
      violation,
      path,
    });
  } else {
    printText(summary);
    if (passed) printText(passedLine(runs, testedNothing));
  }
  endWith(failure !== undefined ? 'violation' : passed ? 'passed' : 'unknown');
}
