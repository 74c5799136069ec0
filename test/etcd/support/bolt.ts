/** Writes files in the form of etcd's snapshots. `npm run test:kubernetes` uses real ones. */
import { createHash } from 'node:crypto';

export type Entry = readonly [key: Uint8Array | string, value: Uint8Array | string];

export const PAGE_BYTES = 4096;
const ENTRIES_PER_LEAF = 3;

function page(type: number, count: number, contents: readonly Uint8Array[]): Buffer {
  const header = Buffer.alloc(16);
  header.writeUInt16LE(type, 8);
  header.writeUInt16LE(count, 10);
  return Buffer.concat([header, ...contents]);
}

function leaf(entries: readonly Entry[]): Buffer {
  const data = entries.map(([key, value]) => [Buffer.from(key), Buffer.from(value)] as const);
  let position = 16 * entries.length;
  const elements = data.map(([key, value]) => {
    const element = Buffer.from(Uint32Array.of(0, position, key.length, value.length).buffer);
    position += key.length + value.length - 16;
    return element;
  });
  return page(2, entries.length, [...elements, ...data.flat()]);
}

function numbers(...values: readonly number[]): Buffer {
  return Buffer.from(BigUint64Array.from(values, BigInt).buffer);
}

function meta(root: number, pages: number): Buffer {
  const head = Buffer.from(Uint32Array.of(0xed0cdaed, 2, PAGE_BYTES, 0).buffer);
  const fields = Buffer.concat([head, numbers(root, 0, 0, pages, 1)]);
  const checksum = fields.reduce(
    (hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n),
    0xcbf29ce484222325n,
  );
  return page(4, 0, [fields, Buffer.from(BigUint64Array.of(checksum).buffer)]);
}

/** A small bucket lies within the root. A larger one gets leaves, and a branch behind them. */
export function database(buckets: Readonly<Record<string, readonly Entry[]>>): Buffer {
  const pages: Buffer[] = [];
  let next = 2;
  const add = (contents: Buffer): number => {
    const [id, count] = [next, Math.ceil(contents.length / PAGE_BYTES)];
    contents.writeUInt32LE(id, 0);
    contents.writeUInt32LE(count - 1, 12);
    pages.push(Buffer.concat([contents], count * PAGE_BYTES));
    next += count;
    return id;
  };
  const headers = Object.entries(buckets).map(([name, entries]): Entry => {
    if (entries.length <= ENTRIES_PER_LEAF) {
      return [name, Buffer.concat([numbers(0, 0), leaf(entries)])];
    }
    const children: Buffer[] = [];
    for (let at = 0; at < entries.length; at += ENTRIES_PER_LEAF) {
      children.push(numbers(0, add(leaf(entries.slice(at, at + ENTRIES_PER_LEAF)))));
    }
    return [name, Buffer.concat([numbers(add(page(1, children.length, children)), 0)])];
  });
  const root = add(leaf(headers));
  const first = Buffer.concat([meta(root, next)], PAGE_BYTES);
  return Buffer.concat([first, first, ...pages]);
}

export function sealed(bytes: Buffer): Buffer {
  return Buffer.concat([bytes, createHash('sha256').update(bytes).digest()]);
}
