/**
 * A process may have several copies of this package: Next.js, for one, bundles it once for its
 * instrumentation and once for its routes. They may be different releases, so a name that is given
 * to these functions must change when what it stands for changes incompatibly.
 */

/** Makes `instanceof` accept this class's instances from any copy. Subclasses stay distinct. */
export function recognizeInAllCopies(type: { readonly prototype: object }, name: string): void {
  const brand = Symbol.for(`holdfast.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    // A program with two releases may have its own rule.
    configurable: true,
    value(this: unknown, value: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value);
      if (typeof value !== 'object' || value === null) return false;
      return brand in (Object.getPrototypeOf(value) ?? {});
    },
  });
}

/** Returns the value that the first copy gave for this name. */
export function sharedByAllCopies<T>(name: string, value: T): T {
  const shared = globalThis as Record<symbol, T | undefined>;
  return (shared[Symbol.for(`holdfast.${name}`)] ??= value);
}
