/** Adds to a rejection how the limits that caused it can be changed. */
import type { ErrorFields } from '../../base/index.ts';
import { defaultLimits } from '../../registry/schema/index.ts';

/** The messages about these limits have a remedy of their own. */
const WITHOUT_REMEDY: ReadonlySet<string> = new Set([
  'maxStateBytes',
  'writesPerSecond',
  'sessionsOfUser',
  'quotaKeys',
  'quotaBytes',
]);

/**
 * Nodes do not send the remedy: refusals of the registry are kept as answers, which have to be the
 * same on all replicas and in all releases.
 * @param errors the fields of each error that the message describes
 */
export function withRemedy(message: string, ...errors: readonly ErrorFields[]): string {
  // Several nodes may name the same limit.
  const limits = new Set(errors.flatMap(({ limit }) => limit ?? []));
  const names = [...limits].filter((limit) => !WITHOUT_REMEDY.has(limit));
  const [name] = names;
  if (name === undefined) return message;
  const isOfCluster = Object.hasOwn(defaultLimits, name);
  const command = isOfCluster ? 'holdfast limits set' : 'holdfast serve --set';
  const commands = names.map((one) => `\`${command} ${one}=N\``).join(' or ');
  return `${message}; ${commands} changes this limit${isOfCluster ? '' : ' of a node'}`;
}
