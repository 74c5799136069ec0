/** The compares and operations of transactions. */
import {
  MAX_TXN_DEPTH,
  type KeyRange,
  type Revision,
  type TxnOp,
} from '../../../src/registry/index.ts';
import { get, lock, oneKey, put, range, remove, selected, text, times } from '../commands.ts';
import { txn, under } from '../commands.ts';
import { toBytes } from '../log-file.ts';
import type { Recorder, Scenario } from '../recorder.ts';

const ALL = under('k');

function fill(log: Recorder): void {
  log.each([put('k/c', '1'), put('k/a', '3'), put('k/b', '2'), put('k/c', '2'), put('k/d')]);
  log.send(remove('k/d'));
}

function compares(log: Recorder): void {
  const session = log.session();
  fill(log);
  log.send(put('k/b', '2', { ephemeral: true }), session);
  const { record } = log.expect('key', put('k/b', '2', { ephemeral: true }), session).view;
  for (const keys of [oneKey('k/b'), oneKey('absent'), ALL, under('none')]) {
    for (const operator of ['equal', 'notEqual', 'less', 'greater'] as const) {
      // Each nested transaction returns whether its compare holds.
      const numbers = (['version', 'createRevision', 'modRevision', 'session'] as const).flatMap(
        (target) =>
          [0, record![target] - 1, record![target], record![target] + 1].map((operand) =>
            txn([], [{ ...keys, operator, target, operand }]),
          ),
      );
      const values = ['', '1', '2', '20'].map((value) =>
        txn([], [{ ...keys, operator, target: 'value', operand: toBytes(value) }]),
      );
      log.send(txn([...numbers, ...values]));
    }
  }
  const fails = { ...oneKey('k/a'), target: 'version', operator: 'equal', operand: 9 } as const;
  log.send(txn([put('x', 'then')], [fails], [put('x', 'else'), get('x')]));
  log.send(txn([], [{ ...fails, start: 'b', end: 'a' }]));
}

const increment = (key: string, by = 1): TxnOp => ({ type: 'increment', key, by });

function operations(log: Recorder): void {
  const session = log.session();
  fill(log);
  const deleteRange: TxnOp = { type: 'deleteRange', ...ALL };
  log.send(txn([get('x'), put('x'), get('x'), remove('k/a'), remove('k/a'), range(ALL)]));
  log.each([txn([get('')]), txn([put('\0x')]), txn([put('x', 'v', { ephemeral: true })])]);
  for (const other of [put('k/x'), remove('k/x'), deleteRange, increment('k/x')]) {
    log.each([txn([put('k/x'), other]), txn([other, txn([], [], [put('k/x')])])]);
  }
  log.send(put('n', '5', { ttlMs: 500, ephemeral: true }), session);
  log.each([txn([increment('n', -7), increment('new')]), txn([increment('n', 0.5)])]);
  const [largest, zeros] = [`${Number.MAX_SAFE_INTEGER}`, '0'.repeat(1024)];
  for (const value of ['x', '', '1.5', '-0', largest, `${largest}0`, zeros, `${zeros}1`]) {
    log.each([put('n', value), txn([increment('n')])]);
  }
  log.send(lock('k/b'), session);
  log.each([txn([deleteRange]), txn([remove('k/b')]), txn([increment('k/b')])]);
  log.send(txn([deleteRange, deleteRange, range(ALL)]), session);
  log.send(txn([{ type: 'deleteRange', start: '', end: undefined }]), session);
  log.limits({ maxTxnDepth: MAX_TXN_DEPTH });
  let nested = txn([]);
  for (let depth = 1; depth < MAX_TXN_DEPTH; depth++) nested = txn([nested]);
  log.each([nested, txn([nested])]);
}

function ranges(log: Recorder): void {
  fill(log);
  const { revision } = log.tick();
  log.send(txn([range(ALL, { limit: 2 }), range(ALL, { limit: 3, keysOnly: true })]));
  for (const at of [revision - 3, revision - 1, revision, revision + 1] as Revision[]) {
    log.send(txn([put('other'), range(ALL, { revision: at })]));
  }
  for (const sortBy of ['key', 'version', 'createRevision', 'modRevision', 'value'] as const) {
    log.send(txn([selected(ALL, { sortBy }), selected(ALL, { sortBy, descending: true }, 2)]));
  }
  const middle = (revision - 3) as Revision;
  const bounds = ['minModRevision', 'maxModRevision', 'minCreateRevision', 'maxCreateRevision'];
  log.send(txn(bounds.map((bound) => selected(ALL, { [bound]: middle }))));
  log.each([txn([selected(ALL, { countOnly: true })]), txn([range({ start: 'b', end: 'a' })])]);
  // The bounds may be longer than keys by a zero byte, and by the parts of a reserved key.
  log.limits({ maxKeyBytes: 8 });
  for (const key of [text(8), text(9), ...times(2, (i) => `\0${text(287 + i)}`)]) {
    log.each([txn([get(key)]), txn([range(oneKey(key))])]);
  }
}

/** Counts before and after the transaction's own changes, at each kind of revision. */
function counts(log: Recorder): void {
  fill(log);
  const current = selected(ALL, { countOnly: true });
  for (const change of [put('k/new'), remove('k/a')]) {
    const { revision } = log.tick();
    const latest = { ...current, revision };
    const earlier = { ...current, revision: (revision - 1) as Revision };
    log.expect('txn', txn([latest, change, latest, txn([latest]), earlier, current]));
  }
}

function compared(keys: KeyRange): TxnOp[] {
  return (['equal', 'notEqual', 'less', 'greater'] as const).flatMap((operator) =>
    [-12, 9, 39.5].map((operand) => txn([], [{ ...keys, operator, target: 'number', operand }])),
  );
}

/** Compares and sorts values as numbers, at the edges of what counts as one. */
function numericValues(log: Recorder): void {
  const [largest, zeros] = [`${Number.MAX_SAFE_INTEGER}`, '0'.repeat(1024)];
  const whole = ['9', '100', '-12', '-0', '009', largest, zeros];
  const others = ['x', '', '1.5', `${largest}0`, `${zeros}1`];
  log.expect('txn', txn([...compared(oneKey('absent')), ...compared(ALL)]));
  for (const [i, value] of [...whole, ...others].entries()) {
    log.each([put(`k/${i}`, value), txn(compared(oneKey(`k/${i}`))), txn(compared(ALL))]);
  }
  const sortBy = 'number';
  log.expect(
    'txn',
    txn([selected(ALL, { sortBy }), selected(ALL, { sortBy, descending: true }, 7)]),
  );
}

export const TRANSACTIONS: readonly Scenario[] = [
  { name: 'compares', since: 1, write: compares },
  { name: 'operations', since: 1, write: operations },
  { name: 'ranges', since: 1, write: ranges },
  { name: 'counts at a revision', since: 7, write: counts },
  { name: 'numeric values', since: 8, write: numericValues },
];
