/** Serves the queries of tools that lack the definition: the command line and the live page. */
import { HoldfastError, isPromise, levelFor } from '../base/index.ts';
import type {
  EncodedCommand,
  Inspected,
  Page,
  StateItem,
  StateProperty,
} from '../client/machines/inspection.ts';
import { requestOf } from './command-body.ts';
import { CommandDecoder } from './command-decoder.ts';
import { listedEffect } from './effects/pending.ts';
import { QueryKind } from './messages.ts';
import type { StateMachineOptions } from './options.ts';
import { pageOf } from './pages.ts';
import { mapIn, type State } from '../machine-state/state.ts';

/** The longest JSON of a property's value that the overview of a state includes. */
const MAX_SHOWN_BYTES = 1024;

/**
 * Serves an inspection query, or returns undefined if `kind` is not one. `request` is untrusted
 * client input.
 */
export function inspect<S extends object, I, C, R, Q, A, E, V>(
  options: StateMachineOptions<S, I, C, R, Q, A, E, V>,
  state: State<S>,
  kind: number | undefined,
  request: unknown,
): Uint8Array | undefined {
  switch (kind) {
    case QueryKind.state:
      return respond(() =>
        request === undefined ? overview(state.fields) : entries(state.fields, request),
      );
    case QueryKind.effects:
      return respond(() =>
        pageOf(state.effects, request, (id, effect) => listedEffect(state, String(id), effect)),
      );
    case QueryKind.encode:
      return respond(() => encode(options, request as I));
    case QueryKind.decode:
      return respond(() => {
        if (typeof request !== 'string') return options.codec !== undefined;
        const bytes = Buffer.from(request, 'base64');
        return new CommandDecoder(options.codec).command(bytes, levelFor('jsonLimits'));
      });
    case undefined:
    default:
      return undefined;
  }
}

/**
 * Encodes the result of `compute`, or the `HoldfastError` that it throws. An error is sent as part
 * of the response, since an error thrown from a query would lose its code.
 */
function respond(compute: () => unknown): Uint8Array {
  let response: Inspected<unknown>;
  try {
    response = { result: compute() };
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    response = { error: { code: error.code, message: error.message, issues: error.issues } };
  }
  // A codec may return a bigint, which JSON lacks.
  const json = JSON.stringify(response, (_, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );
  return Buffer.from(json);
}

function overview(fields: object): readonly StateProperty[] {
  return Object.entries(fields).map(([name, value]): StateProperty => {
    const map = mapIn(value);
    if (map !== undefined) {
      const type = map.kind === 'map' ? 'StateMap' : 'SortedMap';
      return { name, type, bytes: map.table.bytes, entries: map.table.size };
    }
    const bytes = Buffer.byteLength(JSON.stringify(value) ?? '');
    return { name, type: 'value', bytes, ...(bytes <= MAX_SHOWN_BYTES && { value }) };
  });
}

function entries(fields: object, request: unknown): Page<StateItem> {
  const { property } = Object(request) as { readonly property?: unknown };
  if (typeof property !== 'string' || !Object.hasOwn(fields, property)) {
    const names = Object.keys(fields).join(', ') || 'none';
    const text = `the state has no such property. It has: ${names}`;
    throw new HoldfastError('invalid-argument', text);
  }
  const field: unknown = Reflect.get(fields, property);
  const map = mapIn(field);
  if (map === undefined) return { items: [{ value: field }] };
  return pageOf(map.table, request, (key, value) => ({ key, value }));
}

function encode<S extends object, I, C, R, Q, A, E, V>(
  options: StateMachineOptions<S, I, C, R, Q, A, E, V>,
  command: I,
): EncodedCommand {
  const request = requestOf(options, command);
  if (isPromise(request)) {
    // The promise is abandoned, so avoid an unhandled rejection.
    request.catch(() => undefined);
    const text = "the state machine's schema is asynchronous, so nodes cannot validate the command";
    const remedy = 'propose it from a program that imports the state machine';
    throw new HoldfastError('invalid-argument', `${text}: ${remedy}`);
  }
  return { base64: Buffer.from(request.body).toString('base64'), needs: request.needs };
}
