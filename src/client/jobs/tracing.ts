/** Publishes the adding and the running of jobs on `node:diagnostics_channel`. */
import { tracingChannel } from 'node:diagnostics_channel';

type Trace = <T>(context: object, call: () => T | Promise<T>) => T | Promise<T>;

function tracer(name: string): Trace {
  const channel = tracingChannel(name);
  return <T>(context: object, call: () => T | Promise<T>) => {
    if (!channel.hasSubscribers) return call();
    return channel.tracePromise(async () => await call(), context);
  };
}

export const traceAdd: Trace = tracer('holdfast:job:add');
export const traceRun: Trace = tracer('holdfast:job:run');
