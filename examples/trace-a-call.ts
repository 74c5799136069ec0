/**
 * Where the time of a write goes, from the client to the commit. Holdfast publishes events on
 * channels of `node:diagnostics_channel`, and this program makes spans of them.
 *
 *     npm run example trace-a-call
 *
 * Spans are printed here. To send them with OpenTelemetry, replace `startSpan` by this one, and
 * subscribe before the first call:
 *
 *     import { context, trace } from '@opentelemetry/api';
 *     const tracer = trace.getTracer('holdfast');
 *     function startSpan(name: string, parent?: Span): Span {
 *       const active = context.active(); // that of the code which calls the registry
 *       return tracer.startSpan(name, {}, parent ? trace.setSpan(active, parent) : active);
 *     }
 */
import { subscribe } from 'node:diagnostics_channel';
import { Holdfast, MemoryLogStore, type CallEvent, type CommandEvent } from 'holdfast';

/** What this program uses of the spans of OpenTelemetry. */
interface Span {
  setAttribute(name: string, value: string | number): unknown;
  end(): void;
}

class PrintedSpan implements Span {
  readonly #name: string;
  readonly #isRoot: boolean;
  readonly #children: PrintedSpan[] = [];
  readonly #attributes: string[] = [];
  readonly #startedAt = performance.now();
  #tookMs = 0;

  constructor(name: string, parent: PrintedSpan | undefined) {
    this.#name = name;
    this.#isRoot = parent === undefined;
    if (parent !== undefined) parent.#children.push(this);
  }

  setAttribute(name: string, value: string | number): void {
    this.#attributes.push(`${name}=${value}`);
  }

  end(): void {
    this.#tookMs = performance.now() - this.#startedAt;
    if (this.#isRoot) this.#print('');
  }

  #print(indent: string): void {
    const time = `${this.#tookMs.toFixed(1)} ms`;
    console.log(`${indent}${[this.#name, time, ...this.#attributes].join('  ')}`);
    for (const child of this.#children) child.#print(`${indent}  `);
  }
}

function startSpan(name: string, parent?: Span): Span {
  return new PrintedSpan(name, parent as PrintedSpan | undefined);
}

const port = Number(process.env['PORT'] ?? 7441);
const peers = {
  a: `127.0.0.1:${port}`,
  b: `127.0.0.1:${port + 1}`,
  c: `127.0.0.1:${port + 2}`,
};
const nodes = await Promise.all(
  Object.entries(peers).map(([id, listen]) =>
    Holdfast.start({ id, listen, peers, store: new MemoryLogStore() }),
  ),
);
const leader = await nodes[0]!.waitForLeader();
const follower = nodes.find(({ id }) => id !== leader)!;
// The first write also opens a session, so it is not traced.
await follower.registry.put('greeting', 'good morning');

/** A call in progress. Its steps are sequential, so one of them is open at a time. */
interface Trace {
  readonly call: Span;
  step: Span;
  isCommitted: boolean;
}

/** Keyed by the bytes of the command, which are the same in all events. */
const traces = new Map<string, Trace>();
const nameOf = (command: Uint8Array): string => Buffer.from(command).toString('latin1');

function nextStep(name: string, { command, node, index }: CommandEvent): void {
  const trace = traces.get(nameOf(command));
  if (trace === undefined) return;
  trace.step.end();
  trace.step = startSpan(name, trace.call);
  trace.step.setAttribute('node', node);
  if (index !== undefined) trace.step.setAttribute('index', index);
}

subscribe('holdfast:call:start', (message) => {
  const { operation, command } = message as CallEvent;
  if (command === undefined) return;
  const call = startSpan(operation);
  traces.set(nameOf(command), { call, step: startSpan('send', call), isCommitted: false });
});
subscribe('holdfast:command:received', (message) => {
  nextStep('wait for the leader', message as CommandEvent);
});
subscribe('holdfast:command:appended', (message) => {
  nextStep('replicate', message as CommandEvent);
});
subscribe('holdfast:command:committed', (message) => {
  // Every node publishes the commit. The leader does so first, and sends the response.
  const event = message as CommandEvent;
  const trace = traces.get(nameOf(event.command));
  if (trace === undefined || trace.isCommitted) return;
  trace.isCommitted = true;
  nextStep('apply and respond', event);
});
subscribe('holdfast:call:end', (message) => {
  const { command, error } = message as CallEvent;
  const trace = command && traces.get(nameOf(command));
  if (trace === undefined || command === undefined) return;
  traces.delete(nameOf(command));
  if (error !== undefined) trace.call.setAttribute('error', error.code);
  trace.step.end();
  trace.call.end();
});

// A follower forwards the write to the leader.
await follower.registry.put('greeting', 'hello');

await follower.stop();
await Promise.all(nodes.map((node) => node.stop()));
