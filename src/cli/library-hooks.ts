/** Hooks for Node.js's module loader, which resolve `holdfast` to the command's own copy. */
let library = '';

/** Stores the URL of `library.js`, which the module loader's thread cannot resolve by itself. */
export function initialize(url: string): void {
  library = url;
}

export function resolve<Context, Result>(
  specifier: string,
  context: Context,
  next: (specifier: string, context: Context) => Result,
): Result | { readonly url: string; readonly shortCircuit: true } {
  const isLibrary = specifier === 'holdfast' || specifier === 'holdfast/client';
  return isLibrary ? { url: library, shortCircuit: true } : next(specifier, context);
}
