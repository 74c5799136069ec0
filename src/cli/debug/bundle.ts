/** Collects diagnostics from every node, and turns the responses into files. */
import { messageOf, RELEASE } from '../../base/index.ts';
import type { ConnectOptions, EndpointStatus } from '../../client/index.ts';
import type { Diagnostic } from '../../protocol/index.ts';
import { isSpare, nodesIn, type KnownNode, statusesAt } from '../status/cluster-status.ts';
import type { PackedFile } from './archive.ts';

export interface BundledNode extends KnownNode {
  /** Why some diagnostics are missing; '' when the node has returned all of them. */
  readonly problem: string;
}

interface Bundle {
  readonly nodes: readonly BundledNode[];
  readonly files: readonly PackedFile[];
}

/**
 * Collects the diagnostics of all nodes in parallel. The nodes are taken from `statuses`, the
 * earlier responses of the endpoints.
 */
export async function collectBundle(
  target: ConnectOptions,
  statuses: readonly EndpointStatus[],
  durationMs: number,
): Promise<Bundle> {
  const collected = await Promise.all(
    nodesIn(statuses).map(async (node) => {
      const here = { ...target, endpoints: [node.endpoint] };
      const [now] = await statusesAt(here);
      if (now?.status === undefined) {
        const problem = `it does not respond: ${now?.error}`;
        return { node: { ...node, problem }, files: [] };
      }
      const status = { name: 'status.json', content: pretty(now.status) };
      if (isSpare(now)) return { node: { ...node, problem: '' }, files: [status] };
      const { files, problems } = await diagnosed(here, durationMs);
      return { node: { ...node, problem: problems.join('; ') }, files: [status, ...files] };
    }),
  );
  const nodes = collected.map(({ node }) => node);
  const files = collected.flatMap((one) =>
    one.files.map(({ name, content }) => ({ name: `${folderOf(one.node)}/${name}`, content })),
  );
  return { nodes, files: [{ name: 'README.txt', content: readme(nodes) }, ...files] };
}

/**
 * Fetches one node's diagnostics. Profiling distorts the node's load, so it runs after the metrics.
 */
async function diagnosed(
  here: ConnectOptions,
  durationMs: number,
): Promise<{ readonly files: readonly PackedFile[]; readonly problems: readonly string[] }> {
  const { diagnoseNode } = await import('../../client/connect.ts');
  const files: PackedFile[] = [];
  const problems = new Set<string>();
  const ask = async (name: string, diagnostic: Diagnostic): Promise<void> => {
    try {
      files.push({ name, content: await diagnoseNode(here, diagnostic) });
    } catch (error) {
      problems.add(messageOf(error));
    }
  };
  await ask('configuration.json', { type: 'configuration' });
  await ask('metrics-before.txt', { type: 'metrics' });
  await ask('process.json', { type: 'process', durationMs });
  await ask('metrics-after.txt', { type: 'metrics' });
  await ask('processor.cpuprofile', { type: 'profile', durationMs });
  await ask('log.txt', { type: 'log' });
  return { files, problems: [...problems] };
}

function pretty(value: unknown): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}

/** Sanitizes the id that a node reports, to prevent path traversal out of the bundle. */
function folderOf({ id, endpoint }: KnownNode): string {
  return (id === '' ? endpoint : id).replaceAll(/[^\w.-]|^\.+/g, '_').slice(0, 64);
}

function readme(nodes: readonly BundledNode[]): string {
  const lines = nodes.map((node) => {
    const { endpoint, problem } = node;
    return `  ${folderOf(node)}  ${endpoint}${problem === '' ? '' : `  ${problem}`}`;
  });
  return `Made by \`holdfast debug\` of release ${RELEASE}.

Nodes:
${lines.join('\n')}

Each node has a folder. That of a spare, which is a replica without data, has only the status:
  status.json           what \`holdfast status\` shows, and more
  configuration.json    options of the node, without keys, certificates and tokens
  process.json          memory, garbage collection and delays of the event loop
  metrics-before.txt    metrics as Prometheus reads them, before the time that process.json covers
  metrics-after.txt     the same after it
  processor.cpuprofile  functions that took processor time right after that;
                        the developer tools of Chrome and VS Code open it
  log.txt               the newest lines of the log

No file has the values of keys. Lines of the log may name keys, locks, clients and hosts, and the
profile names functions and files of the program that the node runs in.
`;
}
