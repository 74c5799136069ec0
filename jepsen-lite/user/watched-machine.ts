/** Detects contract violations by a user's state machine while simulated nodes run it. */
import { finish, isBytes, messageOf } from '../../src/base/index.ts';
import { describeResult } from '../../src/node/apply/apply-failure.ts';
import { applyCommand, isUnfinished } from '../../src/node/apply/machine-calls.ts';
import type { ApplyContext, StateMachine } from '../../src/node/index.ts';
import { snapshotHash, type Application } from '../simulation/application.ts';
import type { SnapshotCheck } from './snapshot-check.ts';

export interface Mistake {
  readonly check: 'apply-throws' | 'apply-result' | 'apply-changes-command';
  readonly message: string;
}

/** Records the first mistake that any node's machine makes. */
export class Mistakes {
  first: Mistake | undefined;

  add(check: Mistake['check'], message: string): void {
    this.first ??= { check, message };
  }
}

type Apply = (command: Uint8Array, context: ApplyContext, isNeeded: boolean) => unknown;

/** Notices when `apply` throws, or changes the bytes of its command. */
function watchCommands(
  mistakes: Mistakes,
  snapshots: SnapshotCheck,
): <T>(command: Uint8Array, context: ApplyContext, work: () => T) => T {
  return (command, context, work) => {
    snapshots.applied(command, context);
    const before = Uint8Array.from(command);
    try {
      return work();
    } catch (error) {
      const text = messageOf(error);
      mistakes.add(
        'apply-throws',
        `apply threw, so entry ${context.index} had no effect: ${text}; ` +
          'to reject a command, return a result that says so',
      );
      throw error;
    } finally {
      if (!Buffer.from(command.buffer, command.byteOffset, command.length).equals(before)) {
        mistakes.add(
          'apply-changes-command',
          'apply changed the bytes of its command, which are those of the log: copy them first',
        );
      }
    }
  };
}

/** Detects results that are not bytes, or that change after they were returned. */
function watchResults(apply: Apply, mistakes: Mistakes): Apply {
  let last: { readonly result: Uint8Array; readonly bytes: Buffer } | undefined;
  return (...command) => {
    const result = apply(...command);
    if (last !== undefined && !last.bytes.equals(last.result)) {
      mistakes.add(
        'apply-result',
        'apply changed a result that it had returned, and whose caller may not have it yet: ' +
          'return a new Uint8Array for each command',
      );
    }
    if (isBytes(result)) last = { result, bytes: Buffer.from(result) };
    else if (!isUnfinished(result)) mistakes.add('apply-result', describeResult(result));
    return result;
  };
}

/**
 * Wraps one node's machine to observe its commands. `onResult` receives each result that a caller
 * needs.
 */
export function watched(
  machine: StateMachine,
  mistakes: Mistakes,
  snapshots: SnapshotCheck,
  onResult: (index: number, result: Uint8Array) => void,
): Application {
  const observed = watchCommands(mistakes, snapshots);
  const apply = watchResults((command, context, isNeeded) => {
    const work = (): unknown => applyCommand(machine, { command, context }, isNeeded);
    const result = observed(command, context, work);
    if (isNeeded && isBytes(result)) onResult(context.index, result);
    return result;
  }, mistakes);
  return {
    stateMachine: {
      version: machine.version,
      configuration: machine.configuration,
      leaderSide: machine.leaderSide,
      apply: (command, context) => {
        const applied = apply(command, context, true);
        return isUnfinished(applied) ? finish(applied) : (applied as Uint8Array);
      },
      // Only a machine that applies in steps or can skip results gets `applyInSteps`. For any other
      // machine, the simulator compares every result.
      ...(machine.applyInSteps === undefined && machine.applyUnanswered === undefined
        ? {}
        : { applyInSteps: apply as NonNullable<StateMachine['applyInSteps']> }),
      ...(machine.applyBatch === undefined
        ? {}
        : {
            applyBatch: (commands) => {
              for (const { command, context } of commands) snapshots.applied(command, context);
              return machine.applyBatch!(commands);
            },
          }),
      query: (request) => machine.query(request),
      ...(machine.queryAsync === undefined
        ? {}
        : { queryAsync: (request) => machine.queryAsync!(request) }),
      snapshot: (context) => machine.snapshot(context),
      get snapshotBytes() {
        return machine.snapshotBytes;
      },
      restore: (chunks, context) => machine.restore(chunks, context),
    },
    mayAwaitSnapshot: true,
    hash: () => snapshotHash(machine),
  };
}
