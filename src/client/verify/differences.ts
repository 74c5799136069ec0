/** Lists the keys in which one replica differs from another, with names to show to users. */
import { byteStringToBytes, unreachable } from '../../base/index.ts';
import {
  type ByteString,
  KIND_LENGTH,
  NUMBER_DIGITS,
  parseQueueKey,
  entryOfEdge,
  queueOfEvents,
  reservedKind,
  TREE_SESSIONS,
} from '../../registry/schema/index.ts';
import { textOf } from '../values/records.ts';
import { type ComparedTree, treeDifferences } from './tree-compare.ts';
import type { ReplicaDifference, VerifiedMember } from '../api/verify.ts';

type Kind = ReplicaDifference['kind'];

/** The count of a member's differing keys stops once it has reached this, since it takes time. */
const MAX_COUNTED = 10_000;

const KINDS = { missing: 'extra', remoteMissing: 'missing', different: 'different' } as const;

export async function replicaDifferences(
  reference: ComparedTree,
  replica: ComparedTree,
  { maxDifferences }: { readonly maxDifferences: number },
): Promise<Pick<VerifiedMember, 'differences' | 'differing' | 'more'>> {
  const differences: ReplicaDifference[] = [];
  let differing = 0;
  // Skip `missingPrefix` items: the keys under such a prefix follow as `keyDiffs`.
  for await (const found of treeDifferences(reference, replica)) {
    if (found.type !== 'keyDiffs') continue;
    for (const { key, how } of found.keys) {
      differing++;
      if (differences.length < maxDifferences) differences.push(named(key, KINDS[how]));
    }
    if (differing >= MAX_COUNTED) break;
  }
  return { differences, differing, more: differing > differences.length };
}

function named(key: ByteString, kind: Kind): ReplicaDifference {
  return { key: textOf(key), keyBytes: byteStringToBytes(key), name: describeKey(key), kind };
}

/**
 * Returns a client's key as text. For a reserved key, names the table, map, machine or session
 * that it belongs to.
 */
function describeKey(key: ByteString): string {
  if (key.startsWith(TREE_SESSIONS)) return sessionName(key.slice(TREE_SESSIONS.length));
  const kind = reservedKind(key);
  if (kind === undefined) return textOf(key);
  const end = key.indexOf('\0', KIND_LENGTH);
  const name = textOf(key.slice(KIND_LENGTH, end < 0 ? undefined : end));
  const rest = end < 0 ? '' : key.slice(end + 1);
  switch (kind) {
    case 'table':
      return `table ${name}`;
    case 'tableEntry':
      return `table ${name}: ${textOf(rest)}`;
    case 'edge':
      return `table ${name}: a session that monitors or links to ${textOf(entryOfEdge(key).key)}`;
    case 'notice':
      return `a notice for ${sessionName(key.slice(KIND_LENGTH, KIND_LENGTH + NUMBER_DIGITS))}`;
    case 'map':
    case 'mapMark':
      return `map ${name}`;
    case 'mapEntry':
      return `map ${name}: ${textOf(rest)}`;
    case 'opener':
      return `map ${name}: opened by ${sessionName(rest)}`;
    case 'events':
      if (queueOfEvents(key)) return `queue ${queueOfEvents(key)}: its signal to idle workers`;
      return `state machine ${name}: events${rest === '' ? '' : ` under ${textOf(rest)}`}`;
    case 'timer':
      return `state machine ${name}: timer ${rest}`;
    case 'eventOrder':
      return `state machine ${name}: the order of events`;
    case 'deadLetter':
      return `state machine ${name}: dead letter ${textOf(rest)}`;
    case 'place':
      return queueEntryName(key);
    case 'level':
      return "the cluster's level";
    case 'dropped':
      return `state machine ${name}: dropped`;
    case 'skipped':
      return `skipped entry ${name}`;
    case 'machines':
      return 'the active state machines';
    case 'rights':
      return 'users, roles and credentials';
    case 'treeLock':
      return 'the internal lock that verify takes';
    default:
      return unreachable(kind);
  }
}

function sessionName(digits: ByteString): string {
  return `session ${Number.parseInt(digits, 16)}`;
}

function queueEntryName(key: ByteString): string {
  const { name, session } = parseQueueKey(key)!;
  return `lock ${textOf(name)}: session ${session} as a holder or waiter`;
}
