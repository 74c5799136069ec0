/** The snapshot item with the spent tickets of opening commands. */
import type { ByteReader, ByteWriter } from '../../base/index.ts';
import { readCount } from '../schema/codec/format.ts';
import { TICKET_ID_BYTES } from '../schema/opening-types.ts';
import type { CapturedTickets, Tickets } from '../store/tickets.ts';
import { ItemTag } from './snapshot-format.ts';

export function writeSpentTickets(items: ByteWriter, spent: readonly CapturedTickets[]): void {
  if (spent.every(({ revisions }) => revisions.length === 0)) return;
  items.u8(ItemTag.spentTickets);
  for (const { floor, revisions } of spent) {
    items.varint(floor).varint(revisions.length);
    for (const [id, revision] of revisions) items.byteString(id).varint(revision);
  }
}

export function readSpentTickets(reader: ByteReader, tickets: Tickets): void {
  tickets.restoreSpent(() => {
    const floor = reader.varint();
    const length = readCount(reader, TICKET_ID_BYTES);
    const revisions = Array.from({ length }, () => [reader.byteString(), reader.varint()] as const);
    return { floor, revisions };
  });
}
