/** Implements `context.keys`, through which `apply` uses the registry's keys and locks. */
import { HoldfastError, optionNames, checkKnownOptions, supports } from '../base/index.ts';
import { parseTtl } from '../client/values/arguments.ts';
import { readsJson } from '../client/values/codecs.ts';
import {
  encodeKey,
  encodePrefix,
  encodeValue,
  viewToReadRecord,
} from '../client/values/records.ts';
import type { Codec, Duration, Key, RegistryRecord, Value } from '../client/index.ts';
import type { ByteString, FencingToken, MachineCall } from '../registry/index.ts';
import { checkJsonLimits, MAX_VALUE_DEPTH } from '../machine-state/json-limits.ts';
import { CommandRecord, StrictCommandRecord } from './command-record.ts';
import { encodeLegacyValue } from './legacy-values.ts';
import type { OpenCommand } from './open-command.ts';
import {
  addChange,
  Change,
  hashOfBytes,
  hashOfNumber,
  hashOfText,
  mix,
} from '../machine-state/digest.ts';
import { noteSource } from '../machine-state/strings.ts';

/** Options of `put` within `apply`. */
export interface CommandPutOptions {
  /** Time until the key expires, in cluster time. */
  readonly ttl?: Duration;
  /** Delete the key when the command's session ends. */
  readonly ephemeral?: boolean;
}

/**
 * Access to the registry's keys and locks from a state machine's command. Changes are committed
 * atomically with the machine's state, in one revision. A call throws the error, such as `locked`,
 * that the same call by a client would get. Unless `apply` catches it, the command is rejected with
 * that error.
 */
export interface CommandKeys {
  /**
   * Returns the record of a key, or undefined when there is none. A record that this command has
   * put has no revision yet: its `modRevision` is 0. Its `time` and `expiresAt` are on the clock of
   * `context.time`.
   */
  get(key: Key):
    | (Omit<RegistryRecord, 'clusterTime' | 'untilClusterTime'> & {
        readonly time: number;
        readonly expiresAt: number | undefined;
      })
    | undefined;
  /**
   * Creates or replaces a key under one of the prefixes in `writes`. While the lock with the key's
   * name is held, the command must be sent in the lock holder's session.
   */
  put(key: Key, value: Value | object, options?: CommandPutOptions): void;
  /** Deletes a key under one of the prefixes in `writes`. */
  delete(key: Key): void;
  /** Throws `not-held` unless the lock is currently held with this fencing token. */
  demand(lock: Key, token: number): void;
}

const PUT_OPTIONS = optionNames<CommandPutOptions>({ ttl: true, ephemeral: true });

/** Makes the record check its value against the JSON limits before parsing it. */
function withJsonLimits(record: CommandRecord): CommandRecord {
  const check = (): unknown => checkJsonLimits(record.value, 'the value of a key', MAX_VALUE_DEPTH);
  const json = (): unknown => {
    check();
    return JSON.parse(record.text());
  };
  const as = <T>(codec: Codec<T>): T => {
    if (readsJson(codec)) check();
    return codec.decode(record.value);
  };
  return Object.defineProperties(record, { json: { value: json }, as: { value: as } });
}

/** One machine's access to keys while it applies a command. */
export class OpenKeys implements CommandKeys {
  readonly #command: OpenCommand;
  readonly #writes: readonly ByteString[];

  constructor(command: OpenCommand, writes: readonly Key[] = []) {
    this.#command = command;
    this.#writes = writes.map(encodePrefix);
  }

  get #registry(): MachineCall {
    return this.#command.registryFor('keys');
  }

  get(key: Key): CommandRecord | undefined {
    const registry = this.#registry;
    const found = viewToReadRecord(registry.find(encodeKey(key)), registry.time);
    const Record = supports(registry.level, 'strictRecords') ? StrictCommandRecord : CommandRecord;
    const record = found && new Record(found);
    // Skip the checks for a value too short to exceed any JSON limit: each nesting level takes a
    // byte.
    if (record === undefined || record.value.length <= MAX_VALUE_DEPTH) return record;
    noteSource(record.value.length);
    return supports(registry.level, 'jsonLimits') ? withJsonLimits(record) : record;
  }

  put(key: Key, value: Value | object, options: CommandPutOptions = {}): void {
    checkKnownOptions('keys.put', options, PUT_OPTIONS);
    const { ttl, ephemeral = false } = options;
    const ttlMs = ttl === undefined ? 0 : parseTtl(ttl);
    const registry = this.#registry;
    const name = this.#writable(key);
    const isOrdinary = supports(registry.level, 'ordinaryValues');
    const bytes = isOrdinary ? encodeValue(value) : encodeLegacyValue(value);
    registry.change({ type: 'put', key: name, value: bytes, ttlMs, ephemeral });
    addChange(Change.key, hashOfText(name), mix(hashOfBytes(bytes), hashOfNumber(ttlMs)));
  }

  delete(key: Key): void {
    const registry = this.#registry;
    const name = this.#writable(key);
    registry.change({ type: 'delete', key: name });
    addChange(Change.key, hashOfText(name));
  }

  #writable(key: Key): ByteString {
    const name = encodeKey(key);
    if (this.#writes.some((prefix) => name.startsWith(prefix))) return name;
    const text = `key ${JSON.stringify(key)}: name its prefix in \`writes\` of the state machine`;
    throw new HoldfastError('invalid-key', text);
  }

  demand(lock: Key, token: number): void {
    this.#registry.demand(encodeKey(lock, 'lock'), token as FencingToken);
  }
}
