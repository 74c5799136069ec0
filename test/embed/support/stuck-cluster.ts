/** Three nodes on files that stop at an entry, and are started again as the runbook says. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FileLogStore, type EmbeddedNode, type StartOptions } from '../../../src/index.ts';
import { until } from '../../support/until.ts';
import { freeAddresses } from '../../support/ports.ts';
import { SETTINGS } from './cluster.ts';

export const IDS: readonly string[] = ['a', 'b', 'c'];

/** Fails like a bug that every replica has. */
export function overflow(): number {
  return overflow() + 1;
}

type Start<Node> = (options: StartOptions) => Promise<Node>;

export class StuckCluster<Node extends EmbeddedNode> implements AsyncDisposable {
  readonly directory: string;
  readonly endpoints: readonly string[];
  readonly #start: Start<Node>;
  readonly #nodes = new Map<string, Node>();
  readonly #logs = new Map<string, string[]>();

  private constructor(directory: string, endpoints: readonly string[], start: Start<Node>) {
    this.directory = directory;
    this.endpoints = endpoints;
    this.#start = start;
  }

  static async bootstrap<Node extends EmbeddedNode>(
    start: Start<Node>,
  ): Promise<StuckCluster<Node>> {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-skip-'));
    const cluster = new StuckCluster(directory, await freeAddresses(IDS.length), start);
    await cluster.restart(IDS);
    await cluster.ready(IDS);
    return cluster;
  }

  node(id: string): Node {
    return this.#nodes.get(id) ?? assert.fail(`${id} does not run`);
  }

  store(id: string): FileLogStore {
    return new FileLogStore({ path: join(this.directory, id) });
  }

  /** The lines that a node has logged since its last start, with their level in front. */
  log(id: string): string {
    return (this.#logs.get(id) ?? []).join('\n');
  }

  async stop(ids: readonly string[]): Promise<void> {
    await Promise.all(ids.map(async (id) => await this.#nodes.get(id)?.stop()));
  }

  async restart(ids: readonly string[], options: Partial<StartOptions> = {}): Promise<void> {
    await this.stop(ids);
    const peers = Object.fromEntries(IDS.map((id, i) => [id, this.endpoints[i]!]));
    const start = async (id: string): Promise<void> => {
      const lines: string[] = [];
      this.#logs.set(id, lines);
      const log = (level: string, line: string): void => void lines.push(`${level} ${line}`);
      const own = { id, listen: peers[id]!, peers, store: this.store(id), log };
      this.#nodes.set(id, await this.#start({ ...own, settings: SETTINGS, ...options }));
    };
    await Promise.all(ids.map(start));
  }

  ready(ids: readonly string[]): Promise<unknown> {
    return until('ready nodes', () => ids.every((id) => this.node(id).status().ready));
  }

  /** Waits until each of these nodes has logged such a line. */
  logged(ids: readonly string[], line: RegExp): Promise<unknown> {
    return until(`${line}`, () => ids.every((id) => line.test(this.log(id))));
  }

  /** Waits for the first node that stops, and returns its error. */
  async failure(): Promise<string> {
    const error = await Promise.race(IDS.map((id) => this.node(id).stopped));
    return error?.message ?? assert.fail('a node was stopped');
  }

  /** Waits for the first node that stops, and returns the tokens that its error names. */
  async tokens(): Promise<string[]> {
    const message = await this.failure();
    return (/--skip-entry (\S+)/.exec(message)?.[1] ?? assert.fail(message)).split(',');
  }

  /** The runbook's steps from the token on. */
  async skip(ids: readonly string[], skipEntries: readonly string[]): Promise<void> {
    await this.restart(ids, { skipEntries });
    await this.logged(ids, /no longer needs skipEntries/);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop(IDS);
    await rm(this.directory, { recursive: true });
  }
}
