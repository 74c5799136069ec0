/** Serves an operator's diagnostic requests about a node: see `Diagnostic`. */
import { unreachable } from '../../base/index.ts';
import type { CompareOptions, NodeLogger, StateVerification } from '../../node/index.ts';
import { formatMetrics, type Metric } from '../../metrics/index.ts';
import type { Diagnose } from '../../server/index.ts';
import { cpuProfile } from './cpu-profile.ts';
import { processReport } from './process-report.ts';

export interface DiagnosedNode {
  readonly log: NodeLogger;
  metrics(): readonly Metric[];
  /** The options that the node runs with, without secrets. */
  configuration(): object;
  compareMachines(options: CompareOptions): Promise<StateVerification>;
}

export function diagnosticsOf(node: DiagnosedNode): Diagnose {
  return async (asked) => {
    switch (asked.type) {
      case 'logLevel':
        if (asked.level !== undefined) node.log.level = asked.level;
        return node.log.level;
      case 'log':
        return textOf(node.log);
      case 'metrics':
        return formatMetrics(node.metrics());
      case 'configuration':
        return pretty(node.configuration());
      case 'process':
        return pretty(await processReport(asked.durationMs));
      case 'profile':
        return await cpuProfile(asked.durationMs);
      case 'machines': {
        const { timeoutMs, values } = asked;
        return JSON.stringify(await node.compareMachines({ timeoutMs, values }));
      }
      default:
        return unreachable(asked);
    }
  };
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
