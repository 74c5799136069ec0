/** Reports what a test that has passed could not check. */

/** Reports a gap: under node:test as a diagnostic of the test's `context`, else as a warning. */
export function reportNotTested(context: unknown, gap: string): void {
  const text = `not tested: ${gap}`;
  const runner = context as { readonly diagnostic?: (text: string) => void } | null | undefined;
  if (typeof runner?.diagnostic === 'function') runner.diagnostic(text);
  else process.emitWarning(text, { code: 'HOLDFAST_NOT_TESTED' });
}
