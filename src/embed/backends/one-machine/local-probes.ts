/** The probes of a process of one machine that runs no node. */
import { rmSync, writeFileSync } from 'node:fs';
import { adviceFile, readHolder, socketTo } from '../../../log-store/lock/holder-file.ts';
import { formatMetrics } from '../../../metrics/index.ts';
import { onAbort } from '../../../system/index.ts';
import { onDemand } from '../../on-demand.ts';
import { programThread } from '../../serving/program-thread.ts';
import type { NodeSetup } from '../../setup/setup.ts';
import { needsOperator } from '../replica/replica-metrics.ts';

interface Place {
  readonly path: string;
  readonly setup: NodeSetup;
}

/** Only a node opens the port of `http`, but each container has its own health check. */
export async function serveProbes({ path, setup }: Place, signal: AbortSignal): Promise<void> {
  const { binding } = setup.ports;
  const holder = readHolder(path);
  if (binding.type !== 'own' || !holder || socketTo(path, holder) === undefined) return;
  const http = await onDemand.http();
  if (!signal.aborted) onAbort(signal, http.serveProbes(binding.listen, programThread.ask));
}

/** Shows a wait for a person to commands, and at the port of `http`. */
export async function serveAdvice(
  { path, setup }: Place,
  advice: string,
  signal: AbortSignal,
): Promise<void> {
  onAbort(signal, () => rmSync(adviceFile(path), { force: true }));
  writeFileSync(adviceFile(path), advice);
  const { binding, metricsTokens: tokens } = setup.ports;
  if (binding.type !== 'own') return;
  const http = await onDemand.http();
  const metrics = formatMetrics([needsOperator(true)]);
  if (!signal.aborted) onAbort(signal, http.serveAdvice(binding.listen, advice, metrics, tokens));
}
