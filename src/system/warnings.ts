/** Warnings about probable mistakes of the user's program. */

/** The codes are a fixed set. */
const emitted = new Set<string>();

/** Emits a `HoldfastWarning`, unless this process has emitted one with the same code. */
export function warnOnce(code: `HOLDFAST_${string}`, text: string): void {
  if (emitted.has(code)) return;
  emitted.add(code);
  process.emitWarning(text, { type: 'HoldfastWarning', code });
}
