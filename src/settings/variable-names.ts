/** The names of variables, and which of those that are set belong to Holdfast. */
import { nearestName } from '../base/index.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

export const PREFIX = 'HOLDFAST_';

/** The variable for a setting: `electionTimeoutMs` is HOLDFAST_ELECTION_TIMEOUT_MS. */
export function variableOf(name: string): string {
  const words = name.replaceAll(/([a-z])([A-Z])/g, '$1_$2').replaceAll('-', '_');
  return `${PREFIX}${words.toUpperCase()}`;
}

/** Kubernetes sets these in every pod when a service is called `holdfast` or `holdfast-...`. */
const OF_KUBERNETES = /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT(?:_\d+_(?:TCP|UDP|SCTP)\w*)?)$/;
const OF_TEST_SUITES = /^HOLDFAST_(?:CONFORMANCE_)?LONG$/;

/**
 * Returns the variables that may be meant for Holdfast, with their values. An empty variable counts
 * as unset, as in `HOLDFAST_ADVERTISE=${ADDRESS:-}`.
 */
export function ownVariables(variables: Variables): Map<string, string> {
  const found = new Map<string, string>();
  for (const [variable, value] of Object.entries(variables)) {
    if (!value || !variable.startsWith(PREFIX)) continue;
    if (!OF_KUBERNETES.test(variable) && !OF_TEST_SUITES.test(variable)) found.set(variable, value);
  }
  return found;
}

/** Returns the known variable that is most similar to this one, if any is similar enough. */
export function nearestVariable(variable: string, known: readonly string[]): string | undefined {
  // The common prefix would make all short names similar.
  const short = (name: string): string => name.slice(PREFIX.length);
  const meant = nearestName(short(variable), known.map(short));
  return meant && PREFIX + meant;
}

export function unknownVariable(variable: string): string {
  return `${variable} is not a Holdfast setting and has no effect: correct or unset it`;
}
