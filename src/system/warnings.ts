/** Warnings about probable mistakes of the user's program. */

/** The codes that were emitted. They are constants, so this set stays small. */
const emitted = new Set<string>();

/** Emits a `HoldfastWarning`, unless this process has emitted one with the same code. */
export function warnOnce(code: `HOLDFAST_${string}`, text: string): void {
  if (emitted.has(code)) return;
  emitted.add(code);
  process.emitWarning(text, { type: 'HoldfastWarning', code });
}
