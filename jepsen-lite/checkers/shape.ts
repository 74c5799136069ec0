/**
 * Rules for the shape of a JSON value. They replace `zod` here, which would take longer to load
 * than most histories take to check.
 */

/**
 * A failed validation. The message is `path` followed by `rule`, such as "value.to is a number".
 */
export interface Mismatch {
  readonly path: readonly (string | number)[];
  readonly rule: string;
}

/** Returns the first rule that the value breaks, or undefined. */
export type Shape = (value: unknown) => Mismatch | undefined;

export function is(rule: string, holds: (value: unknown) => boolean): Shape {
  return (value) => (holds(value) ? undefined : { path: [], rule });
}

export function both(first: Shape, second: Shape): Shape {
  return (value) => first(value) ?? second(value);
}

export function either(rule: string, ...shapes: readonly Shape[]): Shape {
  return is(rule, (value) => shapes.some((shape) => shape(value) === undefined));
}

export function among(names: readonly string[], rule = `is one of ${names.join(', ')}`): Shape {
  return is(rule, (value) => names.includes(value as string));
}

export function optional(shape: Shape): Shape {
  return (value) => (value === undefined ? undefined : shape(value));
}

export function nullable(shape: Shape): Shape {
  return (value) => (value === null ? undefined : shape(value));
}

export function nullish(shape: Shape): Shape {
  return optional(nullable(shape));
}

/** An object with these fields. It may have others. */
export function fields(shapes: Readonly<Record<string, Shape>>, rule = 'is an object'): Shape {
  const names = Object.keys(shapes);
  return both(is(rule, isObject), (value) => inParts(value, names, (name) => shapes[name]!));
}

/** An object whose values all have one shape. */
export function record(shape: Shape, rule: string): Shape {
  return both(is(rule, isObject), (value) => {
    return inParts(value, Object.keys(value as object), () => shape);
  });
}

export function list(shape: Shape, rule: string): Shape {
  return both(is(rule, Array.isArray), (value) => {
    return inParts(value, (value as unknown[]).keys(), () => shape);
  });
}

/** An array that begins with elements of these shapes. */
export function beginning(shapes: readonly Shape[], rule: string): Shape {
  return both(is(rule, Array.isArray), (value) => inParts(value, shapes.keys(), (i) => shapes[i]!));
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function inParts<Name extends string | number>(
  value: unknown,
  names: Iterable<Name>,
  shapeOf: (name: Name) => Shape,
): Mismatch | undefined {
  for (const name of names) {
    const mismatch = shapeOf(name)((value as Readonly<Record<Name, unknown>>)[name]);
    if (mismatch !== undefined) return { ...mismatch, path: [name, ...mismatch.path] };
  }
  return undefined;
}
