import type { ByteReader, ByteWriter } from '../../../base/index.ts';
import type { MapCommand, MapRef, MapResult } from '../map-types.ts';
import type { Revision } from '../basics.ts';
import type { CommandForms } from './command-form.ts';

/** These numbers go on the wire and into snapshots: add new ones, never change one. */
export const MapResultTag: {
  readonly [Type in MapResult['type']]: number;
} = {
  map: 9,
};

export const mapForms: CommandForms<MapCommand> = {
  openMap: {
    number: 21,
    bufferHint: ({ map }) => map.length,
    write(writer, command) {
      writeRef(writer, command);
      writer.boolean(command.persist).boolean(command.prune);
    },
    read(reader) {
      const ref = readRef(reader);
      const persist = reader.boolean();
      return { type: 'openMap', ...ref, persist, prune: reader.boolean() };
    },
  },
  detachMap: {
    number: 22,
    bufferHint: ({ map }) => map.length,
    write: writeRef,
    read: (reader) => ({ type: 'detachMap', ...readRef(reader) }),
  },
  dropMap: {
    number: 23,
    bufferHint: ({ map }) => map.length,
    write: writeRef,
    read: (reader) => ({ type: 'dropMap', ...readRef(reader) }),
  },
  mapPut: {
    number: 24,
    bufferHint: ({ map, key, value }) => map.length + key.length + value.length,
    write(writer, command) {
      writeRef(writer, command);
      writer.byteString(command.key).bytes(command.value);
    },
    read(reader) {
      const ref = readRef(reader);
      const key = reader.byteString();
      return { type: 'mapPut', ...ref, key, value: reader.bytes() };
    },
  },
  mapRemove: {
    number: 25,
    bufferHint: ({ map, key }) => map.length + key.length,
    write(writer, command) {
      writeRef(writer, command);
      writer.byteString(command.key);
    },
    read: (reader) => ({ type: 'mapRemove', ...readRef(reader), key: reader.byteString() }),
  },
};

function writeRef(writer: ByteWriter, { map, created }: MapRef): void {
  writer.byteString(map).varint(created);
}

function readRef(reader: ByteReader): MapRef {
  const map = reader.byteString();
  return { map, created: reader.varint() as Revision };
}

/** Writes a map result, after its type tag. */
export function writeMapResult(writer: ByteWriter, result: MapResult): void {
  writer.varint(result.revision).boolean(result.existed).varint(result.created);
}

/** Reads a map result, after its type tag and revision; undefined if `tag` is of another type. */
export function readMapResult(
  reader: ByteReader,
  tag: number,
  revision: Revision,
): MapResult | undefined {
  if (tag !== MapResultTag.map) return undefined;
  const existed = reader.boolean();
  return { type: 'map', revision, existed, created: reader.varint() as Revision };
}
