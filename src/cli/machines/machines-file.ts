/** Loads the file of `--machines`: a module with the definitions of state machines. */
import { statSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { resolve as absolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import { messageOf } from '../../base/index.ts';
import type { HoldfastNode, RegistryNodeOptions, StateMachine } from '../../index.ts';
import { usageError } from '../exit.ts';

type Machines = NonNullable<RegistryNodeOptions['machines']>;

/** The exports of a `--machines` file. */
export interface MachinesFile {
  readonly machines: Machines;
  /** Called with the running node, to register the handlers of effects. */
  readonly start?: ((node: HoldfastNode) => unknown) | undefined;
}

const FORM = 'write `export const machines = { orders }`, with what defineStateMachine returned';
/** How long timers and connections opened by the `--machines` file may delay the process's exit. */
const LINGER_MS = 1_000;

/**
 * Whether the module loader's hooks are registered. That happens before the first file is loaded.
 */
let isShared = false;

function wrongFile(file: string, text: string): Error {
  return usageError(`--machines ${file}: ${text}`);
}

async function importFile(
  file: string,
): Promise<Partial<MachinesFile> & { stateMachine?: unknown }> {
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) {
    throw wrongFile(file, 'there is no such file');
  }
  shareLibrary();
  return await import(pathToFileURL(absolute(file)).href).catch((error: unknown) => {
    throw wrongFile(file, `it cannot be loaded: ${describe(error, file)}`);
  });
}

/** The code that reads a stopped node's log: machines beside the registry, or one in its place. */
export interface RecoveryCode {
  readonly machines?: Machines;
  readonly newMachine?: () => Promise<StateMachine>;
}

/** Loads the file's `machines`, or else its function `stateMachine`. */
export async function loadForRecovery(file: string | undefined): Promise<RecoveryCode> {
  if (file === undefined) return {};
  const { machines, stateMachine } = await importFile(file);
  if (machines !== undefined || stateMachine === undefined) {
    return { machines: (await loadMachines(file)).machines };
  }
  if (typeof stateMachine !== 'function') {
    const rule = 'must be a function that returns a new, empty state machine';
    throw wrongFile(file, `its export \`stateMachine\` ${rule}`);
  }
  const newMachine = async (): Promise<StateMachine> => {
    try {
      return await stateMachine();
    } catch (error) {
      throw wrongFile(file, `its function \`stateMachine\` failed: ${describe(error, file)}`);
    }
  };
  return { newMachine };
}

/** @throws ExitError that says what is wrong with the file */
export async function loadMachines(file: string): Promise<MachinesFile> {
  const wrong = (text: string): Error => wrongFile(file, text);
  const { machines, start } = await importFile(file);
  const isTable = typeof machines === 'object' && machines !== null && !Array.isArray(machines);
  if (!isTable || Object.keys(machines).length === 0)
    throw wrong(`it exports no machines: ${FORM}`);
  if (start !== undefined && typeof start !== 'function') {
    throw wrong('its export `start` must be a function, which gets the node');
  }
  const { defineStateMachine } = await import('../../index.ts');
  const own = defineStateMachine({ state: () => ({}), apply: () => undefined }).guest() as object;
  for (const [key, definition] of Object.entries(machines)) {
    if (typeof definition?.guest !== 'function')
      throw wrong(`machines.${key} is not a state machine definition: ${FORM}`);
    // Reject a machine that was defined with another copy of the library: the node would not
    // recognize that copy's errors, and states could diverge.
    if (!(definition.guest() instanceof own.constructor)) {
      const remedy = "use `import` from 'holdfast', and leave that package out of a bundle";
      throw wrong(`machines.${key} was defined by another copy of Holdfast: ${remedy}`);
    }
  }
  return { machines, start };
}

/**
 * Calls the function `start` of a `--machines` file. A failure is logged but does not stop the
 * node, which the cluster may need.
 */
export async function startMachines({ start }: MachinesFile, node: HoldfastNode): Promise<void> {
  try {
    await start?.(node);
  } catch (error) {
    const remedy = 'The node keeps running: restart it to call `start` again';
    node.log('error', `\`start\` of the --machines file failed: ${messageOf(error)}. ${remedy}`);
  }
}

/**
 * Exits `LINGER_MS` after the command has finished, even if timers or connections of the
 * `--machines` file keep the process alive.
 */
export function exitDespiteMachines(): void {
  if (isShared) setTimeout(() => process.exit(), LINGER_MS).unref();
}

/**
 * Makes `import 'holdfast'` resolve to this command's own copy of the library. That works even for
 * a file without `node_modules` beside it, as in a container.
 */
function shareLibrary(): void {
  if (isShared) return;
  isShared = true;
  const library = import.meta.resolve('./library.js');
  registerHooks({
    resolve(specifier, context, next) {
      const isLibrary = specifier === 'holdfast' || specifier === 'holdfast/client';
      return isLibrary ? { url: library, shortCircuit: true } : next(specifier, context);
    },
  });
}

/** Formats a load error with its line in the user's file, or with a way to find that line. */
function describe(error: unknown, file: string): string {
  if (!(error instanceof Error)) return messageOf(error);
  const text = `${error.name}: ${error.message}`;
  if (error instanceof SyntaxError) return `${text}; \`node --check ${file}\` shows the line`;
  const location = error.stack?.split(pathToFileURL(absolute(file)).href)[1]?.match(/^:(\d+)/);
  return location ? `${text} (line ${location[1]})` : text;
}
