/** Appends to an error message how to change the limits that caused it. */
import { shownRejection, type ErrorFields } from '../../base/index.ts';
import { defaultLimits } from '../../registry/schema/index.ts';

/** Limits that get no hint appended, because their error messages already include a remedy. */
const WITHOUT_REMEDY: ReadonlySet<string> = new Set([
  'maxStateBytes',
  'writesPerSecond',
  'sessionsOfUser',
  'quotaKeys',
  'quotaBytes',
]);

const ONE_CHANGE =
  'give each key one operation. Only op.expire may follow its op.put or op.increment';

/**
 * Rewords a node's message, and appends the command that changes the exceeded limits. This is done
 * in the client because the registry stores its errors as results, which must be identical on all
 * replicas and in all releases.
 * @param errors the fields of each error that the message describes
 */
export function withRemedy(sent: string, ...errors: readonly ErrorFields[]): string {
  const message = shownRejection(sent);
  if (errors.some(({ reason }) => reason === 'duplicate-key')) return `${message}: ${ONE_CHANGE}`;
  // Deduplicate, since the errors of several nodes may name the same limit.
  const limits = new Set(errors.flatMap(({ limit }) => limit ?? []));
  const names = [...limits].filter((limit) => !WITHOUT_REMEDY.has(limit));
  const [name] = names;
  if (name === undefined) return message;
  const isOfCluster = Object.hasOwn(defaultLimits, name);
  const command = isOfCluster ? 'holdfast limits set' : 'holdfast serve --set';
  const commands = names.map((one) => `\`${command} ${one}=N\``).join(' or ');
  return `${message}; ${commands} changes this limit${isOfCluster ? '' : ' of a node'}`;
}
