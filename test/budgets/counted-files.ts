/** Counts the writes, written bytes and syncs that this process asks of the file system. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { totals } from './totals.ts';

type Data = string | Uint8Array | readonly Uint8Array[];

/** Calls `count` before each call of these methods. */
export function observe(
  owner: object,
  names: readonly string[],
  count: (self: { readonly fd: number }, parameters: unknown[]) => void,
): void {
  for (const name of names) {
    const original = Reflect.get(owner, name);
    Reflect.set(owner, name, function (this: { readonly fd: number }, ...parameters: unknown[]) {
      count(this, parameters);
      return Reflect.apply(original, this, parameters);
    });
  }
}

/** Whether the file was opened so that each write syncs. The store does that only on Linux. */
function syncsEachWrite(file: number): boolean {
  if (process.platform !== 'linux') return false;
  const [, flags = ''] = /^flags:\s*(\d+)/m.exec(
    fs.readFileSync(`/proc/self/fdinfo/${file}`, 'utf8'),
  )!;
  return (Number.parseInt(flags, 8) & fs.constants.O_DSYNC) !== 0;
}

function countWrite(file: number, [data, , length]: unknown[]): void {
  const all = [data as Data].flat().reduce((sum, part) => sum + Buffer.byteLength(part), 0);
  totals.writes += 1;
  totals.bytes += typeof length === 'number' ? length : all;
  if (syncsEachWrite(file)) totals.syncs += 1;
}

function countSync(): void {
  totals.syncs += 1;
}

export async function countFiles(): Promise<void> {
  const handle = await fs.promises.open(process.execPath);
  const handles: object = Object.getPrototypeOf(handle);
  await handle.close();
  observe(fs, ['fsync', 'fsyncSync', 'fdatasync', 'fdatasyncSync'], countSync);
  observe(handles, ['sync', 'datasync'], countSync);
  observe(fs, ['write', 'writeSync', 'writev', 'writevSync'], (_, [file, ...rest]) =>
    countWrite(file as number, rest),
  );
  observe(handles, ['write', 'writev'], ({ fd }, parameters) => countWrite(fd, parameters));
  syncBuiltinESMExports();
}
