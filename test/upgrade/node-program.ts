/**
 * The main function of a process that `ProgramNodes` starts. Its argument is its settings in JSON.
 */
import type { HoldfastNode } from '../../src/index.ts';

export interface ProgramSettings<Variant> {
  readonly id: string;
  readonly listen: string;
  readonly peers: Readonly<Record<string, string>>;
  readonly path: string;
  readonly variant: Variant;
}

/** Runs the node until it stops or its parent is gone. An error goes to stderr, with code 1. */
export function runNode<Variant>(
  start: (settings: ProgramSettings<Variant>) => Promise<HoldfastNode>,
): void {
  const run = async (): Promise<void> => {
    const node = await start(JSON.parse(process.argv[2]!) as ProgramSettings<Variant>);
    process.once('SIGTERM', () => void node.stop());
    process.once('disconnect', () => void node.stop());
    const error = await node.stopped;
    if (error !== undefined) throw error;
  };
  run().then(
    () => process.exit(0),
    (error: unknown) => {
      process.stderr.write(`${String(error)}\n`, () => process.exit(1));
    },
  );
}
