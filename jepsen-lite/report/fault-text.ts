/** Faults in words, and the families that decide their colours in reports. */
import { unreachable } from '../../src/base/unreachable.ts';
import type {
  CrashFault,
  DirectedLink,
  DiskFault,
  Fault,
  PartitionShape,
} from '../faults/fault.ts';
import type { InjectedFault } from '../simulation/run-record.ts';

export type FaultFamily = 'network' | 'process' | 'clock' | 'disk' | 'membership' | 'client';

/** Contains every kind of fault, since reports also name the kinds that a run left out. */
export const FAULT_FAMILIES: Readonly<Record<Fault['type'], FaultFamily>> = {
  partition: 'network',
  weather: 'network',
  slowLink: 'network',
  dns: 'network',
  crash: 'process',
  powerLoss: 'process',
  pause: 'process',
  busy: 'process',
  clientPause: 'client',
  holderPause: 'client',
  clientCut: 'client',
  clockRate: 'clock',
  clockJump: 'clock',
  clockLeap: 'clock',
  disk: 'disk',
  damage: 'disk',
  wipe: 'disk',
  oldDisk: 'disk',
  membership: 'membership',
  move: 'membership',
  copy: 'process',
  frozenOwner: 'process',
  address: 'network',
  certificate: 'network',
  reinstall: 'membership',
  backup: 'disk',
  apply: 'process',
  fullMemory: 'process',
  settings: 'process',
  transfer: 'membership',
  upgrade: 'process',
  raiseLevel: 'membership',
};

const DAMAGE = {
  bitFlip: 'bit flipped',
  misdirected: 'write misdirected',
  journal: 'journal removed',
} as const;

/** At most this many links of a partition are listed. */
const MAX_LINKS = 6;
const SHAPES: Readonly<Record<PartitionShape, string>> = {
  pair: 'two nodes apart',
  one: 'one node alone',
  halves: 'two parts',
  majorityRing: 'majority ring',
  bridge: 'bridge',
  oneWay: 'one way',
  leader: 'leader alone',
};

/** A fault counts only if it found a target, such as a leader, and had an observed effect on it. */
export function hadEffect({ targets }: InjectedFault): boolean {
  return targets.length > 0;
}

/** Why faults did not count, the most frequent reason first: `there is no leader (3)`. */
export function idleReasons(faults: readonly InjectedFault[]): readonly string[] {
  const reasons = new Map<string, number>();
  for (const fault of faults) {
    if (hadEffect(fault)) continue;
    const { note = 'there was nothing to hit' } = fault;
    const reason = note.replace(/^(not carried out|no effect): /, '');
    reasons.set(reason, (reasons.get(reason) ?? 0) + 1);
  }
  return [...reasons]
    .toSorted(([, a], [, b]) => b - a)
    .map(([reason, times]) => `${reason} (${times})`);
}

/** A fault in a few words, such as `pause` or `disk full`, for labels. */
export function faultName(fault: Fault): string {
  switch (fault.type) {
    case 'partition':
      return `partition, ${SHAPES[fault.shape]}${fault.flapMs > 0 ? ', flapping' : ''}`;
    case 'weather':
      return 'bad network';
    case 'slowLink':
      return `slow link ${fault.from} → ${fault.to}`;
    case 'dns':
      return fault.fails ? 'DNS fails' : 'slow DNS';
    case 'crash':
      return crashName(fault);
    case 'powerLoss':
      return fault.isKill ? 'all are killed' : 'all lose power';
    case 'clientPause':
      return fault.asleep === true ? 'client sleeps' : 'client pauses';
    case 'busy':
      return 'busy';
    case 'holderPause':
      return 'holder pauses';
    case 'clientCut':
      return fault.how === 'silence' ? 'client hears nothing' : `client cut (${fault.how})`;
    case 'clockRate':
      return `clock at ${Number(fault.rate.toFixed(3))}×`;
    case 'clockJump':
      return `clock jumps ${fault.byMs} ms`;
    case 'clockLeap':
      return `${fault.clock === 'wall' ? 'wall clock' : 'uptime'} leaps alone`;
    case 'disk':
      return `disk ${diskName(fault)}`;
    case 'damage':
      return DAMAGE[fault.how];
    case 'wipe':
      return 'disk wiped';
    case 'oldDisk':
      return 'old disk back';
    case 'membership':
      return `member: ${fault.how}`;
    case 'settings':
      return 'other settings';
    case 'apply':
      return 'no memory for a command';
    case 'fullMemory':
      return fault.heapOf ? `heap of ${fault.heapOf} filled` : 'memory for the state filled';
    case 'backup':
      return 'backup taken';
    case 'reinstall':
      return 'installed anew';
    case 'address':
      return fault.isNew ? 'other address' : 'other peer list';
    case 'certificate':
      return 'new certificate';
    case 'copy':
      return 'store started twice';
    case 'frozenOwner':
      return 'frozen until replaced';
    case 'move':
      return 'host of another cluster joins';
    case 'transfer':
      return 'leadership handed over';
    case 'upgrade':
      return `other release, level ${fault.newestLevel}`;
    case 'raiseLevel':
      return 'level raised by hand';
    case 'pause':
      return fault.asleep === true ? 'machine sleeps' : 'pause';
    default:
      return unreachable(fault);
  }
}

/** The parameters of a fault, such as `5 % lost, 2 % twice`; '' if it has none. */
export function faultDetail(fault: Fault): string {
  switch (fault.type) {
    case 'partition':
      return linksText(fault.links);
    case 'weather':
      return [
        percent(fault.loss, fault.isOverTcp === true ? 'break the connection' : 'lost'),
        percent(fault.duplicate, 'twice'),
        percent(fault.corrupt, 'corrupt'),
        fault.delayMs > 0 ? `up to ${fault.delayMs} ms late` : '',
      ]
        .filter((part) => part !== '')
        .join(', ');
    case 'slowLink':
      return `${fault.delayMs} ms late${fault.bytesPerMs ? `, ${fault.bytesPerMs} B/ms` : ''}`;
    case 'dns':
      return `${fault.delayMs} ms a lookup`;
    case 'busy':
      return `${fault.iterationMs} ms an iteration`;
    case 'crash':
      return fault.whilePending ? 'during a write' : '';
    case 'disk':
      return fault.how.type === 'slow' ? `${fault.how.latencyMs} ms a write` : '';
    case 'clockLeap':
      return `by ${fault.byMs} ms`;
    case 'upgrade':
      return fault.holdsLevel ? 'it holds the level' : '';
    case 'settings':
      return Object.entries(fault.settings)
        .map(([name, value]) => `${name} ${value}`)
        .join(', ');
    case 'raiseLevel':
    case 'powerLoss':
    case 'pause':
    case 'clientPause':
    case 'holderPause':
    case 'clientCut':
    case 'clockRate':
    case 'clockJump':
    case 'damage':
    case 'wipe':
    case 'oldDisk':
    case 'membership':
    case 'apply':
    case 'fullMemory':
    case 'backup':
    case 'reinstall':
    case 'address':
    case 'certificate':
    case 'copy':
    case 'frozenOwner':
    case 'move':
    case 'transfer':
      return '';
    default:
      return unreachable(fault);
  }
}

function linksText(links: readonly DirectedLink[]): string {
  const texts = links.slice(0, MAX_LINKS).map(([from, to]) => `${from} → ${to}`);
  const rest = links.length - texts.length;
  return texts.join(', ') + (rest > 0 ? ` and ${rest} more` : '');
}

function crashName(fault: CrashFault): string {
  if (!fault.power) return 'crash';
  return fault.isKill ? 'silent crash' : 'power lost';
}

function diskName({ how }: DiskFault): string {
  if (how.type !== 'error') return how.type;
  return how.written ? 'fails after writing' : 'fails';
}

function percent(share: number, what: string): string {
  return share > 0 ? `${Number((share * 100).toFixed(2))} % ${what}` : '';
}
