import type { Operation } from '../../history/operation.ts';
import type { Model } from '../model.ts';
import { orderWithUnknown, type WitnessParts } from './witness-unknown.ts';

/**
 * The order that the revisions of the operations suggest, if it explains them all. Completed reads
 * come after the write whose revision they return; operations without a revision are placed by the
 * time of their calls. An operation with neither an outcome nor a revision may not have happened,
 * so it is placed only where another operation shows its effect. A returned order proves
 * linearizability; undefined proves nothing.
 */
export function orderOfWitness<State>(
  model: Model<State>,
  operations: readonly Operation[],
): readonly Operation[] | undefined {
  // Calls that never returned need no explanation.
  if (operations.every(({ return: end }) => end === null)) return [];
  if (operations.every(({ revision }) => revision === undefined)) return undefined;
  const { dated, undated, open } = apart(model, operations);
  const plain = mergeUndated(dated, undated);
  if (explains(model, plain)) return plain;
  const filled = orderWithUnknown(model, { dated, undated, open });
  return filled !== undefined && explains(model, filled) ? filled : undefined;
}

/**
 * Whether each operation finds the state that its output shows, and the order agrees with call and
 * return times.
 */
function explains<State>(model: Model<State>, order: readonly Operation[]): boolean {
  let state = model.initial;
  let latestCall = -Infinity;
  for (const operation of order) {
    if (operation.call > latestCall) latestCall = operation.call;
    // The operation had returned before an earlier one in this order was called.
    if (operation.return !== null && operation.return < latestCall) return false;
    const next = model.step(state, operation);
    if (next === undefined) return false;
    state = next;
  }
  return true;
}

function apart<State>(model: Model<State>, operations: readonly Operation[]): WitnessParts {
  const writes: Operation[] = [];
  const reads: Operation[] = [];
  const undated: Operation[] = [];
  const open: Operation[] = [];
  for (const operation of operations) {
    if (operation.revision !== undefined) {
      // A rejected operation carries the revision that it saw.
      const onlySaw = operation.output === false || model.readsOnly(operation);
      (onlySaw ? reads : writes).push(operation);
    } else {
      (operation.type === 'ok' ? undated : open).push(operation);
    }
  }
  const dated = mergeDated(writes.toSorted(byRevision), reads.toSorted(byRevision));
  return { dated, undated: undated.toSorted(byCall), open: open.toSorted(byCall) };
}

function byRevision(a: Operation, b: Operation): number {
  return a.revision! - b.revision! || a.call - b.call;
}

function byCall(a: Operation, b: Operation): number {
  return a.call - b.call;
}

/** Inserts reads after the write of their revision. */
function mergeDated(writes: readonly Operation[], reads: readonly Operation[]): Operation[] {
  const order: Operation[] = [];
  let at = 0;
  for (const write of writes) {
    while (at < reads.length && reads[at]!.revision! < write.revision!) order.push(reads[at++]!);
    order.push(write);
  }
  while (at < reads.length) order.push(reads[at++]!);
  return order;
}

/** Inserts operations without a revision at the latest position that their return allows. */
function mergeUndated(dated: readonly Operation[], undated: readonly Operation[]): Operation[] {
  const order: Operation[] = [];
  let at = 0;
  for (const operation of dated) {
    while (at < undated.length && undated[at]!.return! < operation.call) order.push(undated[at++]!);
    order.push(operation);
  }
  while (at < undated.length) order.push(undated[at++]!);
  return order;
}
