/** A state machine that makes long documents of a key, defined with any release's functions. */
import type * as holdfast from '../../../src/index.ts';
import type { Release } from '../embedded/jobs.ts';

export type DocumentCommand =
  | { readonly type: 'copy' | 'parse'; readonly id: number; readonly from: string }
  | { readonly type: 'remove'; readonly below: number };

/** A query names ids, and returns the length of each document's JSON; 0 where there is none. */
export type Documents = holdfast.TypedMachine<DocumentCommand, void, number[], number[]>;

export function documentsOf({
  defineStateMachine,
  ofType,
  StateMap,
}: Release): holdfast.StateMachineDefinition<DocumentCommand, void, number[], number[], never> {
  return defineStateMachine({
    name: 'documents',
    command: ofType<DocumentCommand>(),
    state: () => ({ all: new StateMap<number, unknown>() }),
    apply({ all }, command, { keys }) {
      if (command.type === 'remove') {
        for (const id of all.keys()) if (id < command.below) all.delete(id);
        return;
      }
      const record = keys.get(command.from)!;
      if (command.type === 'parse') all.set(command.id, record.json());
      else all.set(command.id, command.id % 2 === 0 ? record.text() : { text: record.text() });
    },
    query: ({ all }, ids: number[]) => ids.map((id) => JSON.stringify(all.get(id))?.length ?? 0),
  });
}
