/** Rejects the arguments that the builders of operations cannot use. */
import { HoldfastError } from '../../base/index.ts';

type Builder = (...args: never[]) => unknown;

/** Makes each builder throw for more arguments than it has parameters. */
export function rejectSurplusArguments<Name extends string>(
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
        const rule = `op.${name}(${parameters[name].join(', ')}) takes no further argument`;
        const remedy = 'build one operation for each key, and pass options of the call to commit';
        throw new HoldfastError('invalid-argument', `${rule}: ${remedy}`);
      }
      return build(...args);
    };
  }
}

/** Throws `invalid-argument` for arguments of `txn` or `branches`, which would be left out. */
export function rejectArguments(name: string, given: readonly unknown[]): void {
  if (given.every((one) => typeof one !== 'object')) return;
  const remedy = `pass operations to \`then\`, as in ${name}().then(op.put(key, value))`;
  throw new HoldfastError('invalid-argument', `${name}() takes no argument: ${remedy}`);
}

/** Throws `invalid-argument` for an option that only a whole call has. */
export function rejectCallOptions(name: string, options: object): void {
  for (const option of ['consistency', 'timeout', 'signal']) {
    if (Reflect.get(options, option) === undefined) continue;
    const rule = `op.${name} has no option '${option}'`;
    const remedy = 'a transaction is always linearizable, and commit takes its timeout and signal';
    throw new HoldfastError('invalid-argument', `${rule}: ${remedy}`);
  }
}
