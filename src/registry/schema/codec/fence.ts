/**
 * Fences: the tokens with which the acting session must hold the locks of the keys that it changes.
 * They follow the other fields of a command, and a command without them keeps its earlier format.
 */
import { FIRST_LEVEL, levelFor, MalformedBytesError, supports } from '../../../base/index.ts';
import type { ByteString } from '../basics.ts';
import type { FencingToken, KeyFence, TxnCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';

/** The most fences of a transaction. They do not count against `maxTxnOps`. */
const MAX_FENCES = 65_536;
const LEVEL = levelFor('fences');
/** As a fence, requires that the session holds the lock, whatever its token. */
export const ANY_TOKEN = 0 as FencingToken;

/** Extends the encoding of a command that changes one key by its optional fence. */
export function withFence<Command extends KeyFence>(
  form: CommandForm<Command>,
): CommandForm<Command> {
  return {
    ...form,
    levelOf(command) {
      const level = form.levelOf?.(command) ?? FIRST_LEVEL;
      return command.fence === undefined ? level : Math.max(level, LEVEL);
    },
    write(writer, command) {
      form.write(writer, command);
      if (command.fence !== undefined) writer.varint(command.fence);
    },
    read(reader, level) {
      const command = form.read(reader, level);
      if (reader.remaining === 0 || !supports(level, 'fences')) return command;
      return { ...command, fence: reader.varint() as FencingToken };
    },
  };
}

/** Extends the encoding of a transaction by its optional fences. */
export function withFences(form: CommandForm<TxnCommand>): CommandForm<TxnCommand> {
  return {
    ...form,
    levelOf: (txn) => Math.max(form.levelOf!(txn), txn.fences === undefined ? FIRST_LEVEL : LEVEL),
    write(writer, txn) {
      form.write(writer, txn);
      if (txn.fences === undefined) return;
      writer.varint(txn.fences.size);
      for (const [key, token] of txn.fences) writer.byteString(key).varint(token);
    },
    read(reader, level) {
      const txn = form.read(reader, level);
      if (reader.remaining === 0 || !supports(level, 'fences')) return txn;
      const count = reader.varint();
      if (count > MAX_FENCES) {
        const rule = `the limit is ${MAX_FENCES}; delete smaller ranges`;
        throw new MalformedBytesError(`it changes the keys of ${count} held locks: ${rule}`);
      }
      const fences = new Map<ByteString, FencingToken>();
      for (let left = count; left > 0; left--) {
        fences.set(reader.byteString(), reader.varint() as FencingToken);
      }
      return { ...txn, fences };
    },
  };
}
