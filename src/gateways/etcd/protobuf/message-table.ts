/** Describes protobuf messages by a table, and derives the types of their fields. */

/**
 * Maps each message name to its fields. A field is written `'NUMBER TYPE'`, with a `*` after the
 * type if it is repeated. A type is one of `Scalars` or the name of a message.
 */
export type MessageTable = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** The scalar field types. */
export interface Scalars {
  readonly bytes: Uint8Array;
  readonly string: string;
  /** Any integer or enum. Not exact beyond 2^53. */
  readonly int: number;
  /** A signed 64-bit integer, always exact. */
  readonly long: bigint;
  readonly bool: boolean;
}

type ReadType<Table, Type> = Type extends keyof Scalars
  ? Scalars[Type]
  : Type extends keyof Table
    ? Message<Table, Type>
    : never;

type ReadField<Table, Field> = Field extends `${number} ${infer Type}*`
  ? readonly ReadType<Table, Type>[]
  : Field extends `${number} ${infer Type}`
    ? ReadType<Table, Type> | (Type extends keyof Scalars ? never : undefined)
    : never;

/**
 * A message that was read. Absent scalars have their defaults: no bytes, '', 0 or false. An absent
 * message is undefined.
 */
export type Message<Table, Name extends keyof Table> = {
  readonly [Field in keyof Table[Name]]: ReadField<Table, Table[Name][Field]>;
};

/** The values of a repeated field: an array, or a long list that makes each item on demand. */
export interface List<Item> {
  readonly length: number;
  at(index: number): Item | undefined;
}

type WrittenType<Table, Type> = Type extends keyof Scalars
  ? Scalars[Type]
  : Type extends keyof Table
    ? Draft<Table, Type>
    : never;

type WrittenField<Table, Field> = Field extends `${number} ${infer Type}*`
  ? List<WrittenType<Table, Type>>
  : Field extends `${number} ${infer Type}`
    ? WrittenType<Table, Type>
    : never;

/** A message to write: fields may be left out. */
export type Draft<Table, Name extends keyof Table> = {
  readonly [Field in keyof Table[Name]]?: WrittenField<Table, Table[Name][Field]> | undefined;
};

/** The parsed description of one field of a message. */
export interface FieldPlan {
  readonly name: string;
  readonly number: number;
  readonly isRepeated: boolean;
  readonly type: keyof Scalars | MessagePlan;
}

export interface MessagePlan {
  readonly name: string;
  /** The fields, sorted by field number. */
  readonly fields: FieldPlan[];
  readonly byNumber: Map<number, FieldPlan>;
  /** The default value of each field, by name. */
  readonly initial: Record<string, unknown>;
}

const DEFAULTS: Scalars = { bytes: new Uint8Array(0), string: '', int: 0, long: 0n, bool: false };
const FIELD = /^(\d+) (\w+)(\*?)$/;

function isScalar(type: string): type is keyof Scalars {
  return Object.hasOwn(DEFAULTS, type);
}

/** Parses a table into one plan per message. Throws for a malformed field or an unknown type. */
export function planned(table: MessageTable): ReadonlyMap<string, MessagePlan> {
  const plans = new Map<string, MessagePlan>();
  for (const name of Object.keys(table)) {
    plans.set(name, { name, fields: [], byNumber: new Map(), initial: {} });
  }
  for (const [message, fields] of Object.entries(table)) {
    const plan = plans.get(message)!;
    for (const [name, text] of Object.entries(fields)) {
      const [, number, typeName = '', star] = FIELD.exec(text) ?? [];
      const type = isScalar(typeName) ? typeName : plans.get(typeName);
      if (type === undefined) throw new TypeError(`${message}.${name}: no type '${text}'`);
      const isRepeated = star === '*';
      const field = { name, number: Number(number), isRepeated, type };
      plan.fields.push(field);
      plan.byNumber.set(field.number, field);
      plan.initial[name] = isRepeated ? [] : typeof type === 'string' ? DEFAULTS[type] : undefined;
    }
    plan.fields.sort((one, other) => one.number - other.number);
  }
  return plans;
}
