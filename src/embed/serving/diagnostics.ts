/** Serves an operator's diagnostic requests about a node: see `Diagnostic`. */
import { unreachable } from '../../base/index.ts';
import type { NodeLogger, StateVerification } from '../../node/index.ts';
import type { HttpNode } from '../../gateways/http/index.ts';
import { formatMetrics } from '../../metrics/index.ts';
import type { Diagnose, RunningServer } from '../../server/index.ts';
import { cpuProfile } from './cpu-profile.ts';
import { processReport } from './process-report.ts';
import type { RenewableTls } from '../../transport/index.ts';
import type { NodeSetup } from '../setup/setup.ts';
import { shownConfiguration } from './configuration.ts';
import { processMetrics } from './process-metrics.ts';

const NOTHING_COMPARED: StateVerification = { index: 0, diverged: false, members: [] };

/** @param started returns the node, once it takes part in its cluster */
export function diagnosticsOf(
  setup: NodeSetup,
  { tls, log }: { readonly tls: RenewableTls | undefined; readonly log: NodeLogger },
  started: () => { readonly server: RunningServer; readonly view: HttpNode } | undefined,
): Diagnose {
  return async (asked) => {
    const { server, view } = started() ?? {};
    switch (asked.type) {
      case 'logLevel':
        if (asked.level !== undefined) log.level = asked.level;
        return log.level;
      case 'log':
        return textOf(log);
      case 'metrics':
        return formatMetrics(view?.metrics() ?? processMetrics(tls?.expiresAt));
      case 'configuration':
        return pretty({
          ...shownConfiguration(setup),
          address: server?.address,
          limits: server?.registry.view.limits,
          logLevel: log.level,
        });
      case 'process':
        return pretty(await processReport(asked.durationMs));
      case 'profile':
        return await cpuProfile(asked.durationMs);
      case 'machines':
        return JSON.stringify(server ? await compareMachines(server, asked) : NOTHING_COMPARED);
      default:
        return unreachable(asked);
    }
  };
}

async function compareMachines(
  { node, registry }: RunningServer,
  { timeoutMs, values }: { readonly timeoutMs: number; readonly values: boolean },
): Promise<StateVerification> {
  const { machines, jobs } = registry.view;
  if (machines.inForce.size === 0 && jobs === undefined) return NOTHING_COMPARED;
  return await node.compareStates({ timeoutMs, values, onlyEntries: true });
}

function textOf(log: NodeLogger): string {
  return log
    .lines()
    .map(({ at, level, text }) => `${new Date(at).toISOString()} ${level} ${text}\n`)
    .join('');
}

function pretty(value: object): string {
  return `${JSON.stringify(value, withInfinity, 2)}\n`;
}

/** JSON cannot represent `Infinity`, the value of a limit that is not set. */
function withInfinity(_name: string, value: unknown): unknown {
  return value === Infinity ? 'Infinity' : value;
}
