/** The option `stateMachine`. */
import { z } from 'zod';
import { HoldfastError } from '../../base/index.ts';
import type { StateMachine } from '../../node/index.ts';
import { describeIssues } from '../../protocol/index.ts';

const callable = z.custom<() => unknown>(
  (value) => typeof value === 'function',
  'this method is missing',
);
const shape = z.looseObject(
  { apply: callable, query: callable, snapshot: callable, restore: callable },
  'a state machine must have the methods apply, query, snapshot and restore: pass an object ' +
    'with them, such as an instance of your class',
);

/** @throws HoldfastError `invalid-argument` that names the missing methods */
export function checkMachine(machine: StateMachine): void {
  const checked = shape.safeParse(machine);
  if (checked.success) return;
  const isDefinition = typeof (machine as { create?: unknown } | null)?.create === 'function';
  const issues = isDefinition
    ? 'this is a definition: pass what its `create()` returns'
    : describeIssues(checked.error);
  throw new HoldfastError('invalid-argument', `stateMachine: ${issues}`);
}
