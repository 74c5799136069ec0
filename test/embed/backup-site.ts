/** Nodes of one test that share a directory of backups. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { catalogOf, DirectoryStorage, type BackupFile } from '../../src/backups/index.ts';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import type { HoldfastNode, ReplicaOptions } from '../../src/index.ts';
import { untilWith } from '../support/until.ts';

export const until: ReturnType<typeof untilWith> = untilWith({ withinMs: 90_000, everyMs: 20 });
const registry = { requestTimeout: '30s' };

interface Site {
  root: string;
  lines: string[];
  common: { backups: string };
  storage: DirectoryStorage;
  replica: (discover: string, more?: Partial<ReplicaOptions>) => Promise<HoldfastNode>;
  fixed: (more?: object) => Promise<HoldfastNode>;
  saved: () => Promise<readonly BackupFile[]>;
  logs: (wanted: RegExp) => Promise<boolean>;
}

export function site(t: TestContext): Site {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-backups-'));
  const backups = join(root, 'backups');
  const storage = new DirectoryStorage(backups);
  const lines: string[] = [];
  const ended = new AbortController();
  const nodes: Promise<HoldfastNode | undefined>[] = [];
  const common = { backups, registry, log: (_: string, line: string) => void lines.push(line) };
  const keep = (node: Promise<HoldfastNode>) => (nodes.push(node.catch(() => undefined)), node);
  t.after(async () => {
    ended.abort();
    for (const node of nodes) await (await node)?.stop({ handOver: 0 });
    rmSync(root, { recursive: true, maxRetries: 5 });
  });
  const own = () => ({ ...common, store: new MemoryLogStore(), signal: ended.signal });
  return {
    root,
    lines,
    common,
    storage,
    replica: (discover: string, more: Partial<ReplicaOptions> = {}) =>
      keep(Holdfast.start({ ...own(), discover, voters: 1, ...more })),
    fixed: (more = {}) =>
      keep(
        Holdfast.start({ ...own(), id: 'a', listen: '127.0.0.1:0', backupInterval: 20, ...more }),
      ),
    saved: async () => catalogOf(await storage.list().catch(() => [])).backups,
    logs: (wanted: RegExp) =>
      until(
        () => `${wanted} in ${lines.join('\n')}`,
        () => lines.some((line) => wanted.test(line)),
      ),
  };
}
