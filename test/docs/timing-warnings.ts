/** Warnings that say that the machine is busy, which a test cannot rule out. */
const TIMING =
  /^holdfast: warn: node \S+ (?:slow disk: |a durable write took |the state machine took )/;
const HINT = /^holdfast: the option `log` /;

/** What a program wrote to standard error, without those warnings. */
export function withoutTimingWarnings(stderr: string): string {
  const lines = stderr.split('\n');
  return lines.filter((line) => !TIMING.test(line) && !HINT.test(line)).join('\n');
}
