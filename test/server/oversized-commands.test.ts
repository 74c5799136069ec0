/** Commands beyond the limits on their lists, which a node rejects before it appends them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import {
  decodeResult,
  encodeCommand,
  encodeBatch,
  MAX_BATCH_BYTES,
  MAX_PART_BYTES,
  type RegistryCommand,
  type Revision,
  type SessionId,
  type TxnCommand,
} from '../../src/registry/index.ts';
import { AuditLog } from '../../src/server/audit/audit-log.ts';
import { encoded, put, remove } from './support/registry.ts';
import { delivered, TestService } from './support/service.ts';

const NONE = new Uint8Array(0);
const ANY = 0 as Revision;

function deletes(count: number): TxnCommand {
  const success = Array.from(
    { length: count },
    (_, i) => ({ type: 'delete', key: `k${i}` }) as const,
  );
  const inner: TxnCommand = { type: 'txn', compares: [], success, failure: [] };
  return { ...inner, success: [inner] };
}

const POISON = encoded(deletes(150_000));

function serviceAt(level: number, lines: string[] = []): TestService {
  const file = { metrics: [], append: (line: string) => void lines.push(line) };
  const service = new TestService({ audit: new AuditLog(file, () => 0) });
  service.node.registry.levelRaised(level, { index: 0, term: 1, time: 0 });
  return service;
}

/** Returns the error of the node, or the type of the registry's result. */
async function send(service: TestService, command: Uint8Array): Promise<string> {
  const client = service.open();
  client.send({ type: 'propose', id: 1, timeoutMs: 0, command });
  for (let i = 0; i < 2; i++) service.node.turn();
  await delivered();
  const response = client.single(1);
  if (response?.type === 'error')
    return `${response.code}, ${response.outcome}: ${response.message}`;
  assert.equal(response?.type, 'ok');
  return decodeResult(response.payload).type;
}

function applied({ node }: TestService, command: RegistryCommand | Uint8Array): string {
  const result = decodeResult(
    node.apply(command instanceof Uint8Array ? command : encoded(command)),
  );
  return result.type === 'error' ? result.code : result.type;
}

function closeAccess(service: TestService): void {
  const role = {
    id: 0,
    name: 'admins',
    powers: ['admin'],
    auditsReads: false,
    grants: [],
  } as const;
  const added = decodeResult(service.node.apply(encoded({ type: 'putRole', at: ANY, role })));
  assert.equal(added.type, 'rights');
  assert.equal(
    applied(service, { type: 'setGuest', at: ANY, roles: [added.id], secret: NONE }),
    'rights',
  );
}

for (const level of [3, NEWEST_LEVEL]) {
  test(`[REG-123] oversized lists do not enter the log at level ${level}`, async () => {
    const lines: string[] = [];
    const service = serviceAt(level, lines);
    const roles = Array<number>(100_000).fill(1);
    const guest = encoded({ type: 'setGuest', at: ANY, roles, secret: NONE });
    assert.match(await send(service, POISON), /^too-large, not-applied: .*150001.*\(maxTxnOps\)/);
    assert.match(await send(service, guest), /^too-large, not-applied: .*the limit is 16384/);
    assert.equal(service.node.appliedIndex, 0);
    assert.equal(lines.filter((line) => line.includes('"result":"too-large"')).length, 2);
  });
}

test('[REG-123] an oversized transaction that is in the log is rejected at every level', () => {
  for (const [level, code] of [
    [3, 'denied'],
    [NEWEST_LEVEL, 'too-large'],
  ] as const) {
    const service = serviceAt(level);
    closeAccess(service);
    assert.equal(applied(service, POISON), code);
  }
});

test('[REG-123] a node that is behind catches up before it rejects by a limit', async () => {
  const service = serviceAt(NEWEST_LEVEL);
  service.node.propose(
    encoded({ type: 'changeLimits', limits: { maxTxnOps: 5000 } }),
    () => undefined,
  );
  assert.equal(await send(service, encoded(deletes(4000))), 'txn');
});

test('[REG-123] a retry gets the kept result, though the limit was lowered since', async () => {
  const service = serviceAt(NEWEST_LEVEL);
  applied(service, { type: 'changeLimits', limits: { maxTxnOps: 5000 } });
  applied(service, {
    type: 'openSession',
    ttlMs: 1e4,
    label: '',
    metadata: NONE,
    trapExits: false,
  });
  const header = { session: service.node.appliedIndex as SessionId, acknowledged: 0, node: 'a' };
  const numbered = (sequence: number) => encodeCommand({ ...header, sequence }, deletes(4000));
  assert.equal(await send(service, numbered(1)), 'txn');
  applied(service, { type: 'changeLimits', limits: { maxTxnOps: 10 } });
  assert.equal(await send(service, numbered(1)), 'txn');
  assert.match(await send(service, numbered(2)), /^too-large/);
});

test('[REG-124] a node enforces the rules of batches, and audits one line for each', async () => {
  const lines: string[] = [];
  const service = serviceAt(3, lines);
  const ofLaterLevel = remove('k').with(0, remove('k')[0]! + NEWEST_LEVEL - 1);
  let nested = remove('k');
  for (let i = 0; i < 8000; i++) nested = encodeBatch([nested]);
  const batches = [
    encodeBatch([put('k', new Uint8Array(MAX_PART_BYTES))]),
    encodeBatch(Array<Uint8Array>(MAX_BATCH_BYTES / 8).fill(remove('k'))),
    encodeBatch([ofLaterLevel]),
    nested,
  ];
  for (const batch of batches)
    assert.match(await send(service, batch), /^invalid-command, not-applied/);
  assert.equal(service.node.appliedIndex, 0);
  assert.equal(lines.length, batches.length);
});
