/** The first deploy of replicas, as an operator does it. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const CLI = fileURLToPath(new URL('../../../bin/holdfast.js', import.meta.url));
/** On a busy machine a start may take longer than the command waits for it. */
const TOO_EARLY = /no replica of .* responds|a cluster may exist/;
const MAX_TRIES = 6;

export interface InitTarget {
  readonly discover: string | readonly string[];
  readonly cluster?: string | undefined;
  readonly secret?: string | undefined;
}

/** Runs `holdfast init` in a process. Call it while the replicas start. */
export async function runInit({ discover, cluster, secret }: InitTarget): Promise<void> {
  const env = {
    HOLDFAST_DISCOVER: String(discover),
    HOLDFAST_CLUSTER: cluster,
    HOLDFAST_SECRET: secret,
  };
  for (let tries = 1; ; tries++) {
    try {
      await promisify(execFile)(process.execPath, [CLI, 'init'], { env });
      return;
    } catch (error) {
      if (tries === MAX_TRIES || !TOO_EARLY.test(String(error))) throw error;
    }
  }
}
