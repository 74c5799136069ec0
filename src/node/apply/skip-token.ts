/**
 * The token by which an operator names one part of one log entry: `INDEX-PART-CHECKSUM`. The
 * checksum covers the cluster, the entry and the part, so a mistyped token or one from another
 * cluster matches nothing. Tokens are stored in the state, so their format never changes.
 */
import { ByteWriter, crc32 } from '../../base/index.ts';
import type { Entry } from '../../raft/index.ts';

export const SKIP_TOKEN: RegExp = /^[1-9]\d{0,15}-[0-9a-z]{1,32}-[0-9a-f]{8}$/;

/** The part number by which a skip token names the entry's whole command. */
export const WHOLE_COMMAND = 0;

/** Returns a function that computes the skip token for each part of this entry. */
export function tokensOf(clusterId: string, entry: Entry): (part: number | string) => string {
  const { index, term, time, data } = entry;
  const ofData = crc32(data);
  return (part) => {
    const writer = new ByteWriter().text(clusterId).varint(index).varint(term);
    const rest = writer.varint(Math.floor(time)).text(String(part)).finish();
    const checksum = crc32(rest, 0, rest.length, ofData);
    return `${index}-${part}-${checksum.toString(16).padStart(8, '0')}`;
  };
}

export function indexInToken(token: string): number {
  return Number.parseInt(token, 10);
}

export function partInToken(token: string): string {
  return token.split('-')[1]!;
}
