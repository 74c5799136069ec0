import { HoldfastError } from '../base/index.ts';
import type { ApplyContext } from '../node/index.ts';
import type { MachineCall } from '../registry/index.ts';

/** The command that is being applied. It gives the `apply` context its access to the registry. */
export class OpenCommand {
  /** The context of the command that is being applied; undefined between commands. */
  context: ApplyContext | MachineCall | undefined = undefined;
  /** How many random values the command has drawn. */
  randomCount = 0;

  /**
   * Returns the context of the command that is being applied.
   * @param what the context member that `apply` uses, such as `keys`, for the error message
   * @throws HoldfastError `invalid-command` between commands
   */
  current(what: string): ApplyContext | MachineCall {
    if (this.context !== undefined) return this.context;
    throw new HoldfastError('invalid-command', `\`${what}\` is there only while \`apply\` runs`);
  }

  /** Like `current`. Also throws on nodes without the registry. */
  registryFor(what: string): MachineCall {
    const context = this.current(what);
    if ('change' in context) return context;
    throw needsRegistry(what);
  }
}

export function needsRegistry(what: string): HoldfastError {
  const remedy = 'start the nodes with `machines` in place of `stateMachine`';
  return new HoldfastError('invalid-command', `\`${what}\` needs the registry: ${remedy}`);
}
