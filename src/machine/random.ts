/** Random values within `apply`, which are the same on every replica. */
import { createHash } from 'node:crypto';
import type { OpenCommand } from './open-command.ts';

/**
 * Random values for ids and choices. They are derived from the command's position in the log, so
 * they are not secret: generate cryptographic keys and passwords before you propose.
 */
export interface Random {
  /** Returns a number in [0, 1). */
  (): number;
  /** Returns a version 4 UUID. */
  readonly uuid: () => string;
}

/**
 * Creates `context.random` for a machine. Its values become part of the replicated state, so this
 * algorithm must never change.
 */
export function randomOf(command: OpenCommand, machine: string): Random {
  const next = (): Buffer => {
    const context = command.current('random');
    const date = 'date' in context ? context.date : context.time;
    const seed = `${machine} ${context.term} ${context.index} ${date} ${command.randomCount++}`;
    return createHash('sha256').update(seed).digest();
  };
  const uuid = (): string => {
    const bytes = next();
    bytes[6] = (bytes[6]! & 0x0f) | 0x40;
    bytes[8] = (bytes[8]! & 0x3f) | 0x80;
    return bytes.toString('hex', 0, 16).replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  };
  return Object.assign(() => Number(next().readBigUInt64BE() >> 11n) / 2 ** 53, { uuid });
}
