/** What a snapshot has about compacted history, from level 4 on. */
import type { ByteReader, ByteWriter } from '../../base/index.ts';
import { CompactedDeletes, type DeletedSpan } from '../store/compacted-deletes.ts';
import type { Compaction, Takeover } from '../store/compaction.ts';

export interface CompactionCut {
  readonly takeover: Takeover;
  readonly knownAfter: number;
  readonly spans: readonly DeletedSpan[];
}

export function cutCompaction({ takeover, deletes }: Compaction): CompactionCut {
  return { takeover, knownAfter: deletes.knownAfter, spans: [...deletes.spans] };
}

export function writeCompaction(writer: ByteWriter, cut: CompactionCut): void {
  writer.varint(cut.takeover.revision).varint(cut.takeover.until);
  writer.varint(cut.knownAfter).varint(cut.spans.length);
  for (const { first, last, revision } of cut.spans) {
    writer.byteString(first).byteString(last).varint(revision);
  }
}

export function readCompaction(reader: ByteReader, compaction: Compaction): void {
  compaction.takeover = { revision: reader.varint(), until: reader.varint() };
  const knownAfter = reader.varint();
  const spans: DeletedSpan[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    spans.push({
      first: reader.byteString(),
      last: reader.byteString(),
      revision: reader.varint(),
    });
  }
  compaction.deletes = new CompactedDeletes(knownAfter, spans);
}
