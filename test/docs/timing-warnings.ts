/** Warnings that say that the machine is busy, which a test cannot rule out. */
const CAUSES = [
  'slow disk:',
  'a durable write took',
  'the state machine took',
  'the event loop was blocked',
  'this process is overloaded:',
].join('|');
const TIMING = new RegExp(`^holdfast: warn: (?:node \\S+ )?(?:${CAUSES}) `);
const HINT = /^holdfast: the option `log` /;

/** What a program wrote to standard error, without those warnings. */
export function withoutTimingWarnings(stderr: string): string {
  const lines = stderr.split('\n');
  return lines.filter((line) => !TIMING.test(line) && !HINT.test(line)).join('\n');
}
