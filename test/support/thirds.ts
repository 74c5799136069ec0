/**
 * Slow scenarios take turns in CI. `TEST_THIRD` chooses the third that runs: 1, 2 or 3. Without it,
 * all scenarios run.
 */
import { test, type TestContext, type TestOptions } from 'node:test';

export type Third = 1 | 2 | 3;

export const THIRDS: readonly Third[] = [1, 2, 3];

function chosenThird(): Third | undefined {
  const text = process.env['TEST_THIRD'] ?? '';
  const third = THIRDS.find((one) => String(one) === text);
  if (third !== undefined || text === '') return third;
  throw new Error(`TEST_THIRD is '${text}': set it to 1, 2 or 3, or unset it to run everything`);
}

/** Whether the scenarios of this third run. */
export function runsThird(third: Third): boolean {
  return (chosenThird() ?? third) === third;
}

/** Returns the scenarios that run. Neighbours in the list belong to different thirds. */
export function thirdOf<T>(scenarios: readonly T[]): T[] {
  return scenarios.filter((_, at) => runsThird(THIRDS[at % THIRDS.length]!));
}

/** The options of a single slow test that belongs to this third. */
export function inThird(third: Third): { readonly skip: string | false } {
  return { skip: !runsThird(third) && `runs with TEST_THIRD=${third}` };
}

type Body = (t: TestContext) => unknown;
type Test = (name: string, ...rest: [Body] | [TestOptions, Body]) => void;
type AddTest = (
  name: string,
  options: TestOptions,
  body: (t: TestContext) => Promise<void>,
) => unknown;

/** Returns a `test` for a file of slow, independent scenarios. They are divided as by `thirdOf`. */
export function testInThirds(add: AddTest = test): Test {
  let count = 0;
  return (name, ...rest) => {
    const [options, body] = rest.length === 1 ? [{}, rest[0]] : rest;
    const { skip } = inThird(THIRDS[count++ % THIRDS.length]!);
    void add(name, skip ? { ...options, skip } : options, async (t) => void (await body(t)));
  };
}
