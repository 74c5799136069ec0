/**
 * Wraps a machine that the registry hosts as a standalone `StateMachine`, so that its commands can
 * be replayed like those of any other. The registry's responses to it come from a recording.
 */
import { finish, isBytes } from '../../src/base/index.ts';
import type { ApplyContext, StateMachine } from '../../src/node/index.ts';
import type { HostedMachine, MachineCall } from '../../src/registry/index.ts';
import { resultIn } from './contents.ts';

export type RegistryCall = {
  [Name in keyof MachineCall]: MachineCall[Name] extends (...given: never[]) => unknown
    ? Name
    : never;
}[keyof MachineCall];

const REGISTRY_CALLS: readonly RegistryCall[] = [
  'find',
  'change',
  'demand',
  'emit',
  'after',
  'at',
  'schedule',
  'cancel',
  'addDeadLetter',
  'takeDeadLetter',
  'restoreTimer',
];

/** What a machine knows of a command without asking the registry. */
type CallFacts = Omit<MachineCall, RegistryCall>;

export interface RegistryResponse {
  readonly to: RegistryCall;
  readonly value?: unknown;
  readonly error?: unknown;
}

export type RecordedContext = ApplyContext & { readonly isKept: boolean } & (
    | { readonly facts: CallFacts; readonly responses: readonly RegistryResponse[] }
    | { readonly migratesFrom: number; readonly version: number; readonly level: number }
  );

/**
 * Placeholder responses for registry calls that a replay makes but the recorded command did not.
 */
const UNRECORDED: Partial<Record<RegistryCall, unknown>> = { find: {}, after: '', at: '' };

export function isMigration(context: ApplyContext): boolean {
  return 'migratesFrom' in context;
}

export function isFromTimer(context: ApplyContext): boolean {
  const recorded = context as RecordedContext;
  return 'facts' in recorded && 'due' in recorded.facts.caller;
}

/** Returns a call whose requests to the registry all go to `respond`. */
export function callWith(
  facts: CallFacts,
  respond: (name: RegistryCall, given: readonly unknown[]) => unknown,
): MachineCall {
  const methods = REGISTRY_CALLS.map((name) => [
    name,
    (...given: unknown[]) => respond(name, given),
  ]);
  return { ...facts, ...Object.fromEntries(methods) } as MachineCall;
}

export class HostedReplica implements StateMachine {
  readonly version: number;
  readonly #hosted: HostedMachine;

  constructor(hosted: HostedMachine) {
    this.#hosted = hosted;
    this.version = hosted.version;
  }

  apply(command: Uint8Array, context: ApplyContext): Uint8Array {
    const recorded = context as RecordedContext;
    // Discard uncommitted changes first: a node may have stopped in the middle of a transaction.
    this.#hosted.rollBack();
    try {
      const result = this.#run(command, recorded);
      if (recorded.isKept) this.#hosted.commit();
      return result;
    } finally {
      this.#hosted.rollBack();
    }
  }

  /**
   * Runs one command. Its calls to the registry are included in the result, since they must be
   * equal on all replicas.
   */
  #run(command: Uint8Array, context: RecordedContext): Uint8Array {
    if ('migratesFrom' in context) {
      finish(this.#hosted.migrate!(context.migratesFrom, context.version, context.level));
      return new Uint8Array(0);
    }
    const registryCalls: string[] = [];
    const call = callWith(context.facts, (name, given) => {
      const response = context.responses[registryCalls.length];
      registryCalls.push(`${name} ${given.map(argumentText).join(' ')}`);
      if (response?.to !== name) return UNRECORDED[name];
      if ('error' in response) throw response.error;
      return response.value;
    });
    const result = this.#hosted.run(command, call);
    if (registryCalls.length === 0) return result;
    return Buffer.from(JSON.stringify({ returned: resultIn(result), registryCalls }));
  }

  query(request: Uint8Array): Uint8Array {
    return this.#hosted.query(request);
  }

  async *snapshot(): AsyncIterable<Uint8Array> {
    this.#hosted.rollBack();
    yield* this.#hosted.capture();
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = this.#hosted.reader();
    for await (const chunk of chunks) reader.push(chunk);
    reader.finish()();
  }
}

function argumentText(value: unknown): string {
  if (isBytes(value)) return Buffer.from(value).toString('latin1');
  if (typeof value !== 'object' || value === null) return String(value);
  return Object.values(value).map(argumentText).join(' ');
}
