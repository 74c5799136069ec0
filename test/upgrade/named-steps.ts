/** Runs the steps of a scenario, and reports each with its duration. */
import type { Finding } from './findings.ts';

export type NamedStep = readonly [what: string, act: () => Promise<unknown>];

/** Ends after the first step that fails. */
export async function runSteps(
  steps: readonly NamedStep[],
  report: (finding: Finding) => void,
): Promise<void> {
  for (const [what, act] of steps) {
    const begunMs = performance.now();
    try {
      await act();
    } catch (error) {
      report({ what, isGood: false, why: String(error) });
      return;
    }
    const seconds = ((performance.now() - begunMs) / 1_000).toFixed(1);
    report({ what: `${what} (${seconds} s)`, isGood: true, why: '' });
  }
}
