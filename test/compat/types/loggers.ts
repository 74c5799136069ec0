/** The types of a logger as the option `log`, and of the `onError` of `lead`. */
import type { LeadOptions, LogFields, Logger, ServiceOptions } from 'holdfast';

function loggerWith({ queue, job, lock, machine, effect, error, suppressed }: LogFields): Logger {
  const write = (line: string) => [line, queue, job, lock, machine, effect, error, suppressed];
  return { debug: write, info: write, warn: write, error: write, child: loggerWith };
}

export const options: ServiceOptions[] = [
  { log: console },
  { log: loggerWith({}) },
  { log: (level, line) => console[level](line) },
];

export const ofLead: LeadOptions = { onError: console.error };
