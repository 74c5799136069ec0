/**
 * Lists the names that programs reach through an export: options, methods, fields of results, and
 * the choices of a string. It follows types, so moving a member to a base type changes nothing.
 */
import { SignatureKind, SymbolFlags } from 'typescript/sync';
import type { Checker, Symbol, Type } from 'typescript/sync';

/** Private fields, the prototypes of classes, and the brands of types such as `Revision`. */
const UNLISTED = /#|^prototype$|^__@brand@/;

export class MemberReader {
  readonly #checker: Checker;
  readonly #exported: ReadonlySet<number>;
  /** The types that are being listed, since a type may contain itself. */
  readonly #open = new Set<number>();

  /** @param exported all public symbols, whose members are listed only under their own names */
  constructor(checker: Checker, exported: readonly Symbol[]) {
    this.#checker = checker;
    this.#exported = new Set(exported.map(({ id }) => id));
  }

  /** Returns paths such as `Holdfast.start(options)` and `PutOptions.ttl`. */
  membersOf(symbol: Symbol): string[] {
    const { name, flags } = symbol;
    const paths: string[] = [];
    if (flags & SymbolFlags.Type)
      paths.push(...this.#within(this.#checker.getDeclaredTypeOfSymbol(symbol)));
    if (flags & SymbolFlags.Value)
      paths.push(...this.#within(this.#checker.getTypeOfSymbol(symbol)));
    return paths.map((path) => name + path);
  }

  /** Like `#within`, but stops at a type that has a list of its own. */
  #below(type: Type | undefined): string[] {
    if (type === undefined || this.#open.has(type.id)) return [];
    const present = type.isUnionType() ? this.#checker.getNonNullableType(type) : type;
    const isExported = [type.getAliasSymbol(), present.getAliasSymbol(), present.getSymbol()].some(
      (symbol) => symbol !== undefined && this.#exported.has(symbol.id),
    );
    return isExported ? [] : this.#within(type);
  }

  #within(type: Type): string[] {
    this.#open.add(type.id);
    const paths = this.#partsOf(type);
    this.#open.delete(type.id);
    return paths;
  }

  #partsOf(type: Type): string[] {
    const checker = this.#checker;
    if (type.isStringLiteralType()) return [` = '${type.value}'`];
    if (type.getAliasSymbol()?.name === 'Partial')
      return this.#below(type.getAliasTypeArguments()[0]);
    if (type.isUnionType() || type.isIntersectionType()) {
      return type.getTypes().flatMap((one) => this.#below(one));
    }
    if (type.isConditionalType()) {
      return [type.getTrueType(), type.getFalseType()].flatMap((one) => this.#below(one));
    }
    if (type.isTypeParameter()) return this.#below(checker.getConstraintOfTypeParameter(type));
    if (!type.isObjectType()) return [];
    // An array, a promise or a map adds only the members of its content.
    if (type.isTypeReference() && isForeign(type.getSymbol())) {
      return checker.getTypeArguments(type).flatMap((one) => this.#below(one));
    }
    const values = checker
      .getIndexInfosOfType(type)
      .flatMap(({ valueType }) => this.#below(valueType));
    return [...this.#properties(type), ...this.#calls(type), ...values.map((path) => `.*${path}`)];
  }

  #properties(type: Type): string[] {
    const properties = this.#checker.getPropertiesOfType(type).filter(isListed);
    // The compiler numbers the names of symbols, as in `__@asyncDispose@12`.
    return this.#named(properties, (name) => `.${name.replace(/^__@(\w+).*/, '[$1]')}`);
  }

  #calls(type: Type): string[] {
    return [SignatureKind.Call, SignatureKind.Construct]
      .flatMap((kind) => this.#checker.getSignaturesOfType(type, kind))
      .flatMap((signature) => [
        ...this.#named(signature.getParameters(), (name) => `(${name})`),
        ...this.#below(this.#checker.getReturnTypeOfSignature(signature)).map(
          (path) => `()${path}`,
        ),
      ]);
  }

  #named(symbols: readonly Symbol[], stepOf: (name: string) => string): string[] {
    if (symbols.length === 0) return [];
    return this.#checker.getTypeOfSymbol(symbols).flatMap((type, i) => {
      const step = stepOf(symbols[i]!.name);
      return [step, ...this.#below(type).map((path) => step + path)];
    });
  }
}

function isListed(property: Symbol): boolean {
  // Members from the language are listed only if they enable `await using` or `for await`.
  if (isForeign(property)) return property.name.startsWith('__@async');
  return !UNLISTED.test(property.name);
}

/** Whether the language or a dependency declares it. A tuple has no symbol. */
function isForeign(symbol: Symbol | undefined): boolean {
  return symbol?.declarations.some(({ path }) => /node_modules|^bundled:/.test(path)) ?? true;
}
