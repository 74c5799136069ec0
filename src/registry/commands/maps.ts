import { limitFields, unreachable } from '../../base/index.ts';
import { type ExecutionContext, type CommandOf, viewOf } from '../execution-context.ts';
import { EMPTY_VALUE, type KeyVersion } from '../store/key-version.ts';
import { liveWithin } from './live-keys.ts';
import { after, type Progress, type Steps } from '../steps.ts';
import { decodeMapOptions, encodeMapOptions } from '../schema/map-definition.ts';
import type { MapCommand, MapOptions, MapRef } from '../schema/map-types.ts';
import { checkEntryKey, checkName, checkValue, registryError, show } from '../limit-checks.ts';
import {
  mapEntryPrefix,
  mapKey,
  mapMarkKey,
  mapRangeEnd,
  nameIn,
  openerKey,
  openerPrefix,
} from '../schema/reserved-keys.ts';
import type { RegistryState } from '../state.ts';
import type { KeyEvent, KeyRange, RegistryError, RegistryResult } from '../schema/types.ts';
import { NO_SESSION, type ByteString, type Revision } from '../schema/basics.ts';

export function changeMap(context: ExecutionContext, command: MapCommand): Progress {
  const rejection = checkName('map', command.map);
  if (rejection !== undefined) return rejection;
  switch (command.type) {
    case 'openMap':
      return openMap(context, command);
    case 'detachMap':
      return detachMap(context, command);
    case 'dropMap':
      return dropMap(context, command);
    case 'mapPut':
      return mapPut(context, command);
    case 'mapRemove':
      return mapRemove(context, command);
    default:
      return unreachable(command);
  }
}

function openMap(context: ExecutionContext, command: CommandOf<'openMap'>): RegistryResult {
  const { state, session, node } = context;
  const { store } = state;
  const { map } = command;
  if (session === 0) return registryError('invalid-argument', 'a map is opened for a session');
  const there = store.find(mapKey(map))?.live;
  const rejection =
    there === undefined && command.created === 0
      ? undefined
      : (checkExists(there, command) ?? checkOptions(map, optionsIn(there!), command));
  if (rejection !== undefined) return rejection;
  const definition = there ?? create(context, command);
  const key = openerKey(map, session);
  if (store.find(key)?.live === undefined) {
    store.put({ key, stored: EMPTY_VALUE, session, expiresAt: undefined, node });
  }
  const { createRevision: created } = definition;
  return { type: 'map', revision: state.commit(), existed: there !== undefined, created };
}

function create(
  { state: { store }, node }: ExecutionContext,
  { map, ...options }: CommandOf<'openMap'>,
) {
  const common = { session: NO_SESSION, expiresAt: undefined, node };
  store.put({ key: mapMarkKey(map), stored: EMPTY_VALUE, ...common });
  return store.put({ key: mapKey(map), stored: encodeMapOptions(options), ...common });
}

function detachMap(context: ExecutionContext, command: CommandOf<'detachMap'>): Progress {
  const { state, session, node } = context;
  const { store } = state;
  if (session === 0)
    return registryError('invalid-argument', 'a map is detached from for a session');
  const rejection = checkExists(store.find(mapKey(command.map))?.live, command);
  if (rejection !== undefined) return rejection;
  const opener = store.find(openerKey(command.map, session));
  const exists = opener?.live !== undefined;
  if (exists) store.remove(opener, 'request', node);
  const more = exists ? openerLeft(state, opener.key, 'request', node) : undefined;
  const detached = (): RegistryResult => ({ type: 'done', revision: state.commit() });
  return more === undefined ? detached() : after(more, detached);
}

function dropMap({ state, node }: ExecutionContext, command: CommandOf<'dropMap'>): Progress {
  const { map } = command;
  const rejection = checkExists(state.store.find(mapKey(map))?.live, command);
  if (rejection !== undefined) return rejection;
  return after(drop(state, map, 'request', node), () => ({
    type: 'done',
    revision: state.commit(),
  }));
}

function mapPut(context: ExecutionContext, command: CommandOf<'mapPut'>): RegistryResult {
  const { state, session, node } = context;
  const { store, limits } = state;
  const { map, key: name, value } = command;
  const definition = store.find(mapKey(map))?.live;
  const rejection =
    checkEntryKey(name, limits) ?? checkValue(value, limits) ?? checkExists(definition, command);
  if (rejection !== undefined) return rejection;
  const { prune } = optionsIn(definition!);
  if (prune && session === 0) {
    const rule = 'entries belong to sessions: put needs a session to act for';
    return registryError('invalid-argument', `map ${show(map)} prunes, so ${rule}`);
  }
  const key = mapEntryPrefix(map) + name;
  const isNew = store.find(key)?.live === undefined;
  if (isNew && store.maps.of(map).entries >= limits.maxMapEntries) {
    return registryError(
      'too-large',
      `map ${show(map)} has ${limits.maxMapEntries} entries (maxMapEntries)`,
      limitFields('maxMapEntries', limits.maxMapEntries),
    );
  }
  const owner = prune ? session : NO_SESSION;
  store.put({ key, stored: store.values.store(value), session: owner, expiresAt: undefined, node });
  return { type: 'key', revision: state.commit(), view: viewOf(context, key) };
}

function mapRemove(context: ExecutionContext, command: CommandOf<'mapRemove'>): RegistryResult {
  const { state, node } = context;
  const { store, limits } = state;
  const { map, key: name } = command;
  const key = mapEntryPrefix(map) + name;
  const entry = store.find(key);
  const exists = entry?.live !== undefined;
  const rejection =
    (exists ? undefined : checkEntryKey(name, limits)) ??
    checkExists(store.find(mapKey(map))?.live, command);
  if (rejection !== undefined) return rejection;
  const view = viewOf(context, key);
  if (exists) store.remove(entry, 'request', node);
  return { type: 'key', revision: state.commit(), view };
}

/**
 * Returns the steps that drop the map, if it is not persistent and this was its last opener. Call
 * it after an opener's record was removed, for whatever reason.
 */
export function openerLeft(
  state: RegistryState,
  opener: ByteString,
  cause: KeyEvent['cause'],
  node: ByteString,
): Steps<void> | undefined {
  const map = nameIn(opener);
  const definition = state.store.find(mapKey(map))?.live;
  if (definition === undefined || optionsIn(definition).persist) return undefined;
  return state.store.maps.of(map).openers === 0 ? drop(state, map, cause, node) : undefined;
}

/**
 * Removes the map, its entries and its openers as part of the pending revision. The map's marker
 * record is removed first, so that a watching client learns at once that the whole map is dropped.
 * This may run at the end of a session, which cannot be rejected, so `mapPut` bounds the work in
 * advance with `maxMapEntries`.
 */
function* drop(
  state: RegistryState,
  map: ByteString,
  cause: KeyEvent['cause'],
  node: ByteString,
): Steps<void> {
  const { store } = state;
  const ranges: readonly KeyRange[] = [
    { start: mapMarkKey(map), end: mapRangeEnd(map) },
    { start: mapKey(map), end: `${mapKey(map)}\0` },
    { start: openerPrefix(map), end: `${openerPrefix(map).slice(0, -1)}\x01` },
  ];
  for (const range of ranges) {
    for (const entry of yield* liveWithin(store, range)) {
      store.remove(entry, cause, node);
      yield;
    }
  }
}

function optionsIn(definition: KeyVersion): MapOptions {
  return decodeMapOptions(definition.value);
}

function checkExists(
  definition: KeyVersion | undefined,
  { map, created }: MapRef,
): RegistryError | undefined {
  if (definition === undefined) {
    return registryError(
      'no-such-map',
      `there is no map ${show(map)}: it was never opened, or dropped`,
    );
  }
  const actual: Revision = definition.createRevision;
  if (created === 0 || created === actual) return undefined;
  return registryError(
    'no-such-map',
    `map ${show(map)} of revision ${created} was dropped: there is a new one since ${actual}`,
  );
}

function checkOptions(
  map: ByteString,
  has: MapOptions,
  wanted: MapOptions,
): RegistryError | undefined {
  for (const name of ['persist', 'prune'] as const) {
    if (has[name] === wanted[name]) continue;
    const values = `it was created with ${name} ${has[name]}, not ${wanted[name]}`;
    return registryError('map-conflict', `map ${show(map)}: ${values}`);
  }
  return undefined;
}
