/** Dates, schedules, dead letters and migrations, the fields of errors, and Standard Schema. */
import * as hf from 'holdfast';
import type * as hc from 'holdfast/client';
import type * as jl from 'holdfast/jepsen-lite';
import { call, is, read, some, write } from './options.ts';

const missed: readonly hf.MissedRuns[] = ['once', 'all', 'skip'];
const rule: hf.ScheduleOptions = { cron: '0 2 * * *', timeZone: 'UTC', missed: missed[0]! };

function describe(caller: hf.Caller): string | undefined {
  if (caller.type === 'client') return caller.user;
  if (caller.type === 'timer') return `${caller.id} ${caller.due.toFixed()}`;
  if (caller.type === 'schedule') return `${caller.name} ${caller.due.toFixed()}`;
  return caller.type;
}

const jobs = hf.defineStateMachine({
  name: 'jobs',
  version: 2,
  command: hf.ofType<string>(),
  effect: hf.ofType<number>(),
  state: () => ({ names: new hf.StateMap<string, number>() }),
  migrate: { 2: ({ names }) => names.clear() },
  internal: (command) => command.startsWith('_'),
  apply(_state, command, { at, schedule, unschedule, date, time, caller, random }) {
    is<hf.Random>(random);
    is<readonly number[]>([date, time, random()]);
    is<readonly string[]>([at(new Date(date), command), at(date, command), random.uuid()]);
    schedule('a', rule, command);
    schedule('a', '0 2 * * *', command);
    is<boolean>(unschedule('a'));
    return describe(caller) ?? '';
  },
});

const machine = some<hf.HoldfastNode>().machine(jobs);
const backlog: hf.BacklogCalls<string, number> = some<hc.HoldfastClient>().machine(jobs);
for await (const timer of backlog.timers(read)) {
  is<hf.MachineTimer<string>>(timer);
  is<readonly string[]>([timer.id, timer.command]);
  is<readonly (string | undefined)[]>([timer.schedule, timer.cron, timer.timeZone, timer.error]);
  is<readonly (number | undefined)[]>([timer.next, timer.attempts]);
}
for await (const letter of machine.deadLetters(read)) {
  is<hf.DeadLetter<string, number>>(letter);
  is<readonly number[]>([letter.attempts, letter.failedAt]);
  if (letter.type === 'effect') is<number>(letter.effect);
  else is<readonly string[]>([letter.command, letter.error]);
  if (letter.type === 'schedule') is<string>(letter.schedule);
  is<number>(await backlog.retry(letter.id, write));
  is<number>(await backlog.discard([letter.id], write));
}
await machine.accept(call);
await machine.effects(() => undefined, { timeout: '1s', attempts: 3, retryDelay: '1s' });
await machine.effects(() => undefined, { retryDelay: (attempts) => attempts * 100 });
const listed: hf.ListedEffect<number> = (await machine.pendingEffects(1))[0]!;
is<Partial<hf.EffectNote>>({ date: listed.date!, attempts: listed.attempts!, error: '' });
const report = some<hc.StatusReport>().machines![0]!;
is<readonly (number | undefined)[]>([report.deadLetters, report.oldestEffectMs, report.divergedAt]);

const registry = some<hc.Registry>();
await registry.resetMachineDate(call);
const page: hc.RawWorkOptions = { ...read, after: '' };
const raw = some<hc.RawMachine>();
await raw.accept(call);
for await (const work of raw.work('deadLetters', page)) {
  is<hc.RawWork>(work);
  is<readonly string[]>([work.id, work.cursor]);
  is<Uint8Array>(work.body);
  is<readonly (number | undefined)[]>([work.next, work.header.attempts]);
}
is<string | undefined>(some<hc.RegistryChange>().skippedEntry);
is<string | undefined>(some<hf.EntryParts>().begin(1));
is<hf.EntryParts | undefined>(some<hf.ApplyContext>().parts);

// What a class of the user receives for its effects.
const limits: hf.EffectLimits = { concurrency: 1, timeoutMs: 1, attempts: 1 };
is<boolean>(some<hf.NodeThread>().leads());
await some<hf.NodeThread>().handleEffects('jobs', some(), limits);

const fields: hc.ErrorFields = some<hc.HoldfastError>().fields!;
is<string | undefined>(fields.limit);
is<readonly (number | undefined)[]>([fields.limitValue, fields.retryAfterMs]);
is<readonly (number | undefined)[]>([fields.holder, fields.session]);
is<readonly hc.ErrorReason[]>([fields.reason!, 'anonymous', 'certificate-expired']);
is<readonly hc.ErrorReason[]>(['duplicate-key', 'unknown-query']);

// The messages of diagnostics channels, and the program that a session names.
const [sent, logged] = [some<hc.CallEvent>(), some<hf.CommandEvent>()];
is<readonly (Uint8Array | undefined)[]>([sent.command, logged.command]);
is<readonly (string | undefined)[]>([sent.operation, sent.error?.code, logged.node]);
is<readonly (number | undefined)[]>([logged.index, logged.term]);
is<hc.ClientProgram>({ name: 'a', host: 'a', pid: 1 });

const schema = some<hf.StandardSchema<string, number>>();
is<hc.Codec<number>>(hf.codecs.schema(schema));
const mapOptions: hc.StandardSchemaMapOptions<string, number> = { schema };
is<hc.RegistryMap<number, string>>(await registry.map('numbers', mapOptions));

const earlier: jl.ClusterCode = { machines: { jobs }, onStart: (node) => node.id };
is<jl.ClusterTest>({ ...earlier, earlier, harmless: ['Date.now()'], workload: async () => {} });
is<readonly jl.Lack[]>([...some<jl.RunsResult>().testedNothing!, 'writes', 'faults', 'checks']);
is<number | undefined>(some<jl.RunRecord>().writes);
