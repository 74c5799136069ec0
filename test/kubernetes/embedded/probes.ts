/** The probes of one run of a container, as a kubelet makes them. */
import { get } from 'node:http';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Container, Probe } from './objects.ts';

export interface ProbeTarget {
  readonly container: Container;
  readonly host: string;
  /** Aborts when the process has ended. */
  readonly signal: AbortSignal;
  setReady(isReady: boolean): void;
  failed(probe: 'startup' | 'liveness'): void;
}

/** Resolves after the time, or as soon as the signal aborts. */
export function pause(seconds: number, signal: AbortSignal): Promise<void> {
  return sleep(1_000 * seconds, undefined, { signal }).catch(() => undefined);
}

function passes(probe: Probe, { container, host }: ProbeTarget): Promise<boolean> {
  const named = (probe.httpGet ?? probe.tcpSocket)!.port;
  const port = container.ports?.find(({ name }) => name === named)?.containerPort ?? Number(named);
  const options = { host, port, signal: AbortSignal.timeout(1_000 * probe.timeoutSeconds) };
  return new Promise((resolve) => {
    const attempt = probe.httpGet
      ? get({ ...options, path: probe.httpGet.path, agent: false }, (response) => {
          resolve(response.resume().statusCode! < 400);
        })
      : connect(options, () => (resolve(true), attempt.destroy()));
    attempt.on('error', () => resolve(false));
  });
}

/** Yields true for each success, and false for each failure from the threshold on. */
async function* verdicts(probe: Probe | undefined, target: ProbeTarget): AsyncGenerator<boolean> {
  if (probe === undefined) {
    yield true;
    return;
  }
  const { signal } = target;
  await pause(probe.initialDelaySeconds ?? 0, signal);
  for (let failures = 0; !signal.aborted; await pause(probe.periodSeconds, signal)) {
    failures = (await passes(probe, target)) ? 0 : failures + 1;
    if (signal.aborted) return;
    if (failures === 0 || failures >= probe.failureThreshold) yield failures === 0;
  }
}

/** Liveness and readiness are probed only once the startup probe has passed. */
export async function followProbes(target: ProbeTarget): Promise<void> {
  const { startupProbe, livenessProbe, readinessProbe } = target.container;
  const started = await verdicts(startupProbe, target).next();
  if (started.done) return;
  if (!started.value) return target.failed('startup');
  const readiness = async (): Promise<void> => {
    for await (const isReady of verdicts(readinessProbe, target)) target.setReady(isReady);
  };
  const liveness = async (): Promise<void> => {
    for await (const isAlive of verdicts(livenessProbe, target)) {
      if (!isAlive) return target.failed('liveness');
    }
  };
  await Promise.all([readiness(), liveness()]);
}
