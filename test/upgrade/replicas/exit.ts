/** Ends a process of a fleet with a line on stderr that begins with the error's code. */
export function exitWithError(error: unknown): void {
  const { code = 'error' } = error as { readonly code?: string };
  process.stderr.write(`failed with ${code}: ${String(error)}\n`, () => process.exit(1));
}
