/** Publishes the adding and the running of jobs on `node:diagnostics_channel`. */
import { tracingChannel } from 'node:diagnostics_channel';

type Trace = <T>(context: object, call: () => T | Promise<T>) => T | Promise<T>;

function tracer(name: string): Trace {
  const channel = tracingChannel(name);
  return <T>(context: object, call: () => T | Promise<T>) => {
    // Before Node.js 20.13 the property is missing.
    const hasSubscribers: unknown = Reflect.get(channel, 'hasSubscribers');
    if (hasSubscribers === false) return call();
    return channel.tracePromise(async () => await call(), context);
  };
}

export const traceAdd: Trace = tracer('holdfast:job:add');
export const traceRun: Trace = tracer('holdfast:job:run');
