/** The snapshot item that describes compacted history, from level 4 on. */
import type { ByteReader, ByteWriter } from '../../base/index.ts';
import { CompactedDeletes, type DeletedSpan } from '../store/compacted-deletes.ts';
import type { Compaction, Takeover } from '../store/compaction.ts';

export interface CapturedCompaction {
  readonly takeover: Takeover;
  readonly knownAfter: number;
  readonly spans: readonly DeletedSpan[];
}

export function captureCompaction({ takeover, deletes }: Compaction): CapturedCompaction {
  return { takeover, knownAfter: deletes.knownAfter, spans: [...deletes.spans] };
}

export function writeCompaction(writer: ByteWriter, captured: CapturedCompaction): void {
  writer.varint(captured.takeover.revision).varint(captured.takeover.until);
  writer.varint(captured.knownAfter).varint(captured.spans.length);
  for (const { first, last, revision } of captured.spans) {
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
