/** Keeps the builders of operations from ignoring an argument in silence. */
import { HoldfastError } from '../../base/index.ts';
import { warnOnce } from '../../system/index.ts';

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
      if (isMapped || args.every((one, at) => at < count || one === undefined)) {
        return build(...args);
      }
      const rule = `op.${name}(${parameters[name].join(', ')}) takes no further argument`;
      const remedy = 'build one operation for each key, and pass options of the call to commit';
      throw new HoldfastError('invalid-argument', `${rule}: ${remedy}`);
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
