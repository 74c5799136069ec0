/** The clocks that run fast or slow for a whole run. They are configuration, and not faults. */
import type { RunRecord } from '../simulation/run-record.ts';

/** A smaller deviation is not shown. */
const LEAST_SKEW = 0.001;

/** The rate of each such clock, by node. */
export function skewedClocks({ configuration, nodes }: RunRecord): ReadonlyMap<string, number> {
  const { clockRates } = configuration;
  const rates = Array.isArray(clockRates) ? (clockRates as readonly number[]) : [];
  const all = nodes.map(({ node }, i): [string, number] => [node, rates[i] ?? 1]);
  return new Map(all.filter(([, rate]) => Math.abs(rate - 1) >= LEAST_SKEW));
}

export function rateText(rate: number): string {
  return `${rate.toFixed(3)}×`;
}
