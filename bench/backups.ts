/** The process of the row `backups`: fills a node, and overwrites its keys with 64 in flight. */
import { randomBytes } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DirectoryStorage } from '../src/backups/index.ts';
import { MIB } from '../src/base/index.ts';
import type * as Library from '../src/index.ts';

export interface BackupsSpec {
  readonly megabytes: number;
  /** Undefined for the default. The history is then kept short, so that the state stays small. */
  readonly intervalMs: number | undefined;
  readonly periods: number;
  /** How long to measure without backups: as long as their period has taken. */
  readonly periodMs: number;
  readonly hasBackups: boolean;
  readonly directory: string;
  readonly library: string;
}

const [VALUE_BYTES, IN_FLIGHT, LIMIT_MS] = [1_000, 64, 30 * 60_000];
const spec: BackupsSpec = JSON.parse(process.argv[2]!);
const { Holdfast, FileLogStore }: typeof Library = await import(spec.library);
const uploads = new EventEmitter();

class WatchedStorage extends DirectoryStorage {
  override async write(...call: Parameters<DirectoryStorage['write']>): Promise<void> {
    if (!call[0].endsWith('.gz')) return await super.write(...call);
    uploads.emit('begin');
    // A failed backup would make the puts look cheap.
    await super.write(...call).catch((error: unknown) => uploads.emit('error', error));
    uploads.emit('end');
  }
}

const node = await Holdfast.start({
  id: 'a',
  listen: '127.0.0.1:0',
  store: new FileLogStore({ path: join(spec.directory, 'data') }),
  backups: spec.hasBackups ? new WatchedStorage(join(spec.directory, 'backups')) : undefined,
  backupInterval: spec.intervalMs,
  limits: spec.intervalMs === undefined ? { historyRevisions: 100 } : {},
  log: () => undefined,
});
const keys = (spec.megabytes * 1e6) / VALUE_BYTES;
// These values pack to about half of their size.
const values = Array.from({ length: 1_009 }, () => randomBytes(VALUE_BYTES / 2).toString('hex'));
const seen = { puts: 0, peakBytes: 0 };

async function putForever(): Promise<never> {
  for (;;) await node.registry.put(`key/${++seen.puts % keys}`, values[seen.puts % values.length]!);
}

async function during(ended: Promise<unknown>) {
  const [{ puts }, beganMs, bytes] = [seen, performance.now(), process.memoryUsage.rss()];
  seen.peakBytes = bytes;
  await ended;
  const seconds = (performance.now() - beganMs) / 1_000;
  return { seconds, puts: seen.puts - puts, growthMib: (seen.peakBytes - bytes) / MIB };
}

for (let i = 0; i < IN_FLIGHT; i++) void putForever();
setInterval(() => (seen.peakBytes = Math.max(seen.peakBytes, process.memoryUsage.rss())), 20);
const signal = AbortSignal.timeout(LIMIT_MS);
const next = (event: string, withoutMs = spec.periodMs): Promise<unknown> =>
  spec.hasBackups ? once(uploads, event, { signal }) : sleep(withoutMs);
while (seen.puts < keys) await sleep(100);
await next('begin', spec.intervalMs);
const period = { seconds: 0, puts: 0 };
const upload = { seconds: 0, puts: 0, growthMib: 0 };
for (let left = spec.periods; left > 0; left--) {
  const [whole, part] = await Promise.all([during(next('begin')), during(next('end'))]);
  period.seconds += whole.seconds;
  period.puts += whole.puts;
  upload.seconds += part.seconds;
  upload.puts += part.puts;
  upload.growthMib = Math.max(upload.growthMib, part.growthMib);
}
const perSecond = period.puts / period.seconds;
// Two processes can differ by a fifth, so the loss compares the parts of one run.
const betweenUploads = (period.puts - upload.puts) / (period.seconds - upload.seconds);
const figures = {
  perSecond,
  periodSeconds: period.seconds / spec.periods,
  stateMib: (node.status().state?.usedBytes ?? 0) / MIB,
  growthMib: upload.growthMib,
  ...(spec.hasBackups && {
    uploadPerSecond: upload.puts / upload.seconds,
    uploadSeconds: upload.seconds / spec.periods,
    lossPercent: 100 * (1 - perSecond / betweenUploads),
  }),
};
process.stdout.write(JSON.stringify(figures), () => process.exit(0));
