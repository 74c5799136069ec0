/** How the commands of each type are encoded. */
import type { ByteReader, ByteWriter } from '../../../base/index.ts';
import type { RegistryLimits } from '../cluster-limits.ts';

/** How commands of one type are encoded, after the header that all commands have. */
export interface CommandForm<Command> {
  /** The type's number in the log and on the wire: add new ones, never change one. */
  readonly number: number;
  /** The level that introduced the command. Defaults to the first level. */
  readonly level?: number;
  /** The level that this particular command needs, if that depends on its contents. */
  levelOf?(command: Command): number;
  /** Only the leader may propose the command. It is rejected when a client sends it. */
  readonly leaderOnly?: boolean;
  /**
   * The command may be batched with other commands in one log entry. It must not derive an id from
   * the log index, as a session does.
   */
  readonly mayJoin?: boolean;
  /** Operators give the command, so nodes log which client sent it. */
  readonly isLogged?: boolean;
  /**
   * The approximate length of the command's names, keys and values, so that its buffer is allocated
   * once. Defaults to 0. It affects only speed: no result of `apply` may depend on it.
   */
  bufferHint?(command: Command): number;
  /** The most items that the command's lists may have in total. Defaults to `MAX_COMMAND_ITEMS`. */
  maxItems?(limits: RegistryLimits): number;
  write(writer: ByteWriter, command: Command): void;
  /**
   * Decodes the command's fields. Byte arrays are views of the reader's bytes. Parts that were
   * introduced after `level` are rejected, as older releases reject them.
   */
  read(reader: ByteReader, level: number): Command;
}

/** The encoding of each command type in a union. */
export type CommandForms<Command extends { readonly type: string }> = {
  readonly [Type in Command['type']]: CommandForm<Extract<Command, { readonly type: Type }>>;
};

/** Returns the encoding of a command type that has no fields. */
export function bareForm<Type extends string>(
  number: number,
  type: Type,
): CommandForm<{ readonly type: Type }> {
  return { number, write: () => undefined, read: () => ({ type }) };
}
