/** The standard gRPC health service, for load balancers and orchestrators. */
import { alarms } from '../../../system/index.ts';
import type { Draft, Message } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import type { Client } from '../node/index.ts';
import { serverStreaming, unary, type Send, type Service } from '../services/index.ts';

const STATUS = { serving: 1, notServing: 2, unknownService: 3 } as const;
const CHECK_MS = 1_000;

export const HEALTH: Service = {
  Check: unary('HealthCheckRequest', 'HealthCheckResponse', check),
  Watch: serverStreaming('HealthCheckRequest', 'HealthCheckResponse', watch),
};

/**
 * Returns the health of the whole node, which the empty service name stands for. Individual
 * services have no health status.
 */
function statusOf({ node }: Client, { service }: Message<'HealthCheckRequest'>): number {
  if (service !== '') return STATUS.unknownService;
  const { leader, unhealthy } = node.status();
  return leader === '' || unhealthy !== '' ? STATUS.notServing : STATUS.serving;
}

function check(
  client: Client,
  request: Message<'HealthCheckRequest'>,
): Promise<Draft<'HealthCheckResponse'>> {
  const status = statusOf(client, request);
  if (status !== STATUS.unknownService) return Promise.resolve({ status });
  return Promise.reject(new StatusError(StatusCode.notFound, 'unknown service'));
}

/** Sends the health status at once, then polls it every `CHECK_MS` and sends each change. */
async function watch(
  client: Client,
  request: Message<'HealthCheckRequest'>,
  send: Send<Draft<'HealthCheckResponse'>>,
  gone: AbortSignal,
): Promise<void> {
  let reported: number | undefined;
  while (!gone.aborted) {
    const status = statusOf(client, request);
    if (status !== reported) await send({ status });
    reported = status;
    await pause(gone);
  }
}

function pause(gone: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      stop();
      gone.removeEventListener('abort', end);
      resolve();
    };
    const stop = alarms.set(CHECK_MS, end);
    gone.addEventListener('abort', end);
  });
}
