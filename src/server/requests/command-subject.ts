/** Finds the data that a command is about, for the log and the audit file. */
import { unreachable } from '../../base/index.ts';
import { parse, text } from '../../jobs/input.ts';
import { jobRequestFields, JOBS, type ByteString } from '../../registry/index.ts';
import type { MachineRequest, RegistryCommand, SessionId } from '../../registry/index.ts';

export interface Subject {
  readonly map?: ByteString;
  readonly table?: ByteString;
  readonly machine?: ByteString;
  /** `*` for a list of all queues. */
  readonly queue?: string;
  readonly job?: string;
  readonly jobKey?: string;
  /** A key, or the name of a lock: a lock is named after the key that it protects. */
  readonly key?: ByteString;
  readonly session?: SessionId;
}

/** Describes a command or query of jobs, with a type such as `jobs.add`; undefined for others. */
export function jobRequestOf(request: object): (Subject & { type: string }) | undefined {
  const { type: kind, machine, body } = request as Partial<MachineRequest>;
  if (kind !== 'machine' || machine !== JOBS) return undefined;
  try {
    const { type: given, queue = '*', id, key } = parse(body!);
    const fields = jobRequestFields(text(given, 'type'));
    if (fields === undefined) return { type: 'jobs' };
    // The names are those of the API, where a method takes an id or a key.
    const type = `jobs.${(given as string).replace(/Keyed$/, '')}`;
    if ((given as string).endsWith('Keyed'))
      return { type, queue: text(queue, 'queue'), jobKey: text(key, 'key') };
    if ('queue' in fields) return { type, queue: text(queue, 'queue') };
    if (!('id' in fields)) return { type };
    const job = text(id, 'id');
    return { type, queue: job.split(':', 1)[0]!, job };
  } catch {
    return { type: 'jobs' };
  }
}

/** Returns what a command names. Transactions and batches name nothing but through their parts. */
// oxlint-disable-next-line max-lines-per-function -- one case for each command
export function subjectOf(command: RegistryCommand): Subject {
  switch (command.type) {
    case 'put':
    case 'delete':
    case 'persist':
      return { key: command.key };
    case 'lock':
    case 'breakLock':
      return { key: command.name };
    case 'unlock':
      return { key: command.name, session: command.session };
    case 'closeSession':
    case 'acknowledgeNotices':
      return { session: command.session };
    case 'openMap':
    case 'detachMap':
    case 'dropMap':
      return { map: command.map };
    case 'mapPut':
    case 'mapRemove':
      return { map: command.map, key: command.key };
    case 'openTable':
    case 'dropTable':
      return { table: command.table };
    case 'tableStore':
    case 'tableErase':
    case 'tableConnect':
    case 'tableDisconnect':
    case 'tableDisconnectAll':
      return { table: command.table, key: command.key };
    case 'machine':
    case 'dropMachine':
    case 'migrateMachine':
    case 'acceptMachine':
      return { machine: command.machine };
    case 'txn':
    case 'joined':
    case 'openSession':
    case 'openLease':
    case 'expireSessions':
    case 'claimSessions':
    case 'tick':
    case 'compact':
    case 'setLimits':
    case 'setMemoryLimit':
    case 'changeLimits':
    case 'lockTree':
    case 'updateTree':
    case 'releaseTree':
    case 'setMachines':
    case 'planSchedules':
    case 'checkMachines':
    case 'resetMachineDate':
    case 'putRole':
    case 'dropRole':
    case 'putUser':
    case 'dropUser':
    case 'putLogin':
    case 'dropLogin':
    case 'setGuest':
    case 'putQuota':
      return {};
    default:
      return unreachable(command);
  }
}
