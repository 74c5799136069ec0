/** Keeps the builders of operations from ignoring an argument in silence. */
import { messageOf } from '../../base/index.ts';
import { warnOnce } from '../../system/index.ts';
import type { Duration } from '../api/common.ts';
import type { IncrementOptions } from '../api/keys.ts';
import { parseTtl } from '../values/arguments.ts';
import { knownOptions } from '../values/option-names.ts';

type Builder = (...args: never[]) => unknown;

/** Makes each builder warn of more arguments than it has parameters. */
export function warnOfSurplusArguments<Name extends string>(
  builders: Record<Name, Builder>,
  parameters: Readonly<Record<NoInfer<Name>, readonly string[]>>,
): void {
  for (const name of Object.keys(builders) as Name[]) {
    const build = builders[name];
    const count = parameters[name].length;
    builders[name] = (...args) => {
      // `keys.map(op.get)` also passes an index.
      const isMapped = count === 1 && typeof args[1] === 'number';
      if (!isMapped && args.some((one, at) => at >= count && one !== undefined)) {
        const rule = `op.${name}(${parameters[name].join(', ')}) ignores further arguments`;
        const remedy = 'build one operation for each key, and pass options of the call to commit';
        warnOnce(`HOLDFAST_SURPLUS_ARGUMENT_${name.toUpperCase()}`, `${rule}: ${remedy}`);
      }
      return build(...args);
    };
  }
}

/** Warns of options that only a whole call has. Released types allow them, so they are no error. */
export function warnOfCallOptions(name: string, options: object): void {
  for (const option of ['consistency', 'timeout', 'signal']) {
    if (Reflect.get(options, option) === undefined) continue;
    const rule = 'a transaction is linearizable, and commit takes its timeout and signal';
    warnOnce('HOLDFAST_OPERATION_OPTION', `op.${name} ignores the option ${option}: ${rule}`);
  }
}

/**
 * Returns the `ttl` of `op.increment`, if it is valid. Releases before 0.7.0 ignored the options,
 * so invalid ones only cause a warning.
 */
export function incrementTtl(options: Pick<IncrementOptions, 'ttl'>): Duration | undefined {
  const ttl = options?.ttl;
  try {
    knownOptions('op.increment', options);
  } catch (error) {
    const remedy = 'It ignores all but ttl: pass options of the call to commit';
    warnOnce('HOLDFAST_INCREMENT_OPTION', `${messageOf(error)}. ${remedy}`);
  }
  try {
    if (ttl !== undefined) parseTtl(ttl);
    return ttl;
  } catch (error) {
    warnOnce('HOLDFAST_INCREMENT_TTL', `op.increment sets no TTL, since ${messageOf(error)}`);
    return undefined;
  }
}
