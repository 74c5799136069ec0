/** The commands txn, cas and compact. */
import { isUtf8 } from 'node:buffer';
import type { Command } from 'commander';
import { printable } from '../../base/index.ts';
import type { Operation, Registry, RegistryRecord, Transaction } from '../../client/index.ts';
import { numberOption, sessionFlag, withClient, type HoldfastCommand } from '../context.ts';
import { EXIT, ExitError, rejected, usageError } from '../exit.ts';
import {
  type Format,
  printJson,
  printLine,
  printResult,
  printText,
  recordJson,
  table,
  valueForPeople,
} from '../output.ts';
import { readStdin } from '../streams/stdin.ts';
import { decodeText } from '../streams/text-file.ts';
import type { OpOutcome, TxnScript, TypedOp } from '../txn-syntax.ts';

const TXN_HELP = `
Each argument, or each line of stdin, is a statement. Put words with spaces in "quotes" (JSON):
  if version|create|mod|session KEY =|!=|<|> NUMBER     an absent key counts as 0
  if value KEY =|!=|<|> VALUE                           an absent key never matches
  if value KEY <|> NUMBER                               the key must hold a whole number
  if exists KEY          if absent KEY
  then OPERATION         else OPERATION
Operations:
  put KEY VALUE [TTL|keep-ttl]    increment KEY [BY [TTL]]    expire KEY TTL
  delete KEY                      delete-prefix PREFIX
  get KEY                         list [PREFIX]               count [PREFIX]
All changes are applied in one revision, or none is. Exit 0 when the then branch ran, 1 when the
else branch ran.

Examples:
  holdfast txn 'if value stock/7 = 3' 'then put stock/7 2' 'then increment sold' 'else get stock/7'
  holdfast txn -w json < release.txn`;

async function pipedStatements(): Promise<readonly string[]> {
  const bytes = await readStdin();
  const lines = (await decodeText([bytes], 'standard input')).split(/\r?\n/);
  const damaged = isUtf8(bytes) ? -1 : lines.findIndex((line) => line.includes('\ufffd'));
  if (damaged === -1) return lines;
  throw usageError(`line ${damaged + 1} is not UTF-8: save the statements in UTF-8 or UTF-16`);
}

function addTxn(program: HoldfastCommand): void {
  program
    .command('txn [statements...]')
    .description('run a transaction: compare keys, then change several of them atomically')
    .option('--session <id>', 'act as this session')
    .notes(TXN_HELP)
    .action(async (given: string[], options: { session?: string }, command: Command) => {
      const statements = given.length > 0 ? given : await pipedStatements();
      const { parseTxn } = await import('../txn-syntax.ts');
      const script = parseTxn(statements);
      await withClient(command, async ({ client, format }) => {
        const outcome = await transactionOf(client.registry, script).commit(sessionFlag(options));
        const ran = outcome.succeeded ? script.success : script.failure;
        printOutcome(format, outcome, ran);
        if (!outcome.succeeded) throw new ExitError(EXIT.rejected);
      });
    });
}

type Ops = readonly Operation<OpOutcome>[];

/**
 * Builds the transaction. Statements are added in batches, since spreading 200,000 arguments into
 * one call overflows the stack.
 */
function transactionOf(registry: Registry, script: TxnScript): Transaction<Ops, Ops> {
  let txn: Transaction<Ops, Ops> = registry.txn();
  for (const part of partsOf(script.comparisons)) txn = txn.if(...part);
  for (const part of partsOf(script.success)) txn = txn.then(...part.map(operationOf));
  for (const part of partsOf(script.failure)) txn = txn.else(...part.map(operationOf));
  return txn;
}

function operationOf({ operation }: TypedOp): Operation<OpOutcome> {
  return operation;
}

const PART = 10_000;

function* partsOf<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  for (let at = 0; at < items.length; at += PART) yield items.slice(at, at + PART);
}

interface Outcome {
  readonly succeeded: boolean;
  readonly revision: number;
  readonly results: readonly OpOutcome[];
}

function printOutcome(format: Format, outcome: Outcome, ops: readonly TypedOp[]): void {
  const { succeeded, revision, results } = outcome;
  if (format === 'json') {
    printJson({ succeeded, revision, results: results.map(resultJson) });
    return;
  }
  const branch = succeeded ? 'then' : 'else';
  printLine(`${branch} ran at revision ${revision}`);
  const lines = results.map((result, i) => ({ words: ops[i]?.words ?? [], result }));
  if (format === 'simple') {
    for (const { words, result } of lines) printText(resultText(words[0], result));
  } else {
    const rows = lines.map(({ words, result }) => [words.join(' '), resultText(words[0], result)]);
    printText(table(['operation', 'result'], rows));
  }
}

function resultJson(result: OpOutcome): unknown {
  if (typeof result !== 'object') return result ?? null;
  return 'records' in result ? result.records.map(recordJson) : recordJson(result);
}

function resultText(name: string | undefined, result: OpOutcome): string {
  if (result === undefined || result === false) return '-';
  if (result === true) return 'OK';
  if (typeof result === 'number') return String(result);
  if ('records' in result) return result.records.map(keyAndValue).join('\n');
  if (name === 'put') return `OK ${result.modRevision}`;
  return name === 'delete' ? 'OK' : valueForPeople(result.value);
}

function keyAndValue(record: RegistryRecord): string {
  return `${printable(record.key)}\t${valueForPeople(record.value)}`;
}

function addCas(program: HoldfastCommand): void {
  program
    .command('cas <key> <old> <new>')
    .description(
      'compare and swap: if the key has the old value, put the new one and print OK and its ' +
        'revision; otherwise exit 1',
    )
    .option('--keep-ttl', "keep the key's TTL, which is otherwise removed")
    .examples('holdfast cas config/rate 100 200')
    .action(async (key: string, old: string, value: string, flags, command: Command) => {
      const terms = { keepTtl: flags.keepTtl === true };
      await withClient(command, async ({ client, format }) => {
        const { swapped, record } = await client.registry.compareAndSwap(key, old, value, terms);
        if (!swapped || record === undefined) {
          const found = record === undefined ? 'is absent' : `is '${valueForPeople(record.value)}'`;
          throw rejected('not-swapped', `'${key}' ${found}, not '${old}'`);
        }
        printResult(format, recordJson(record), `OK ${record.modRevision}`);
      });
    });
}

function addCompact(program: HoldfastCommand): void {
  program
    .command('compact <revision>')
    .description('delete the history before this revision')
    .examples('holdfast compact 1200')
    .action(async (text: string, _, command: Command) => {
      const revision = numberOption('compact', text);
      await withClient(command, async ({ client, format }) => {
        await client.registry.compact(revision);
        printResult(format, { compactRevision: revision }, 'OK');
      });
    });
}

export function addTxnCommands(program: HoldfastCommand): void {
  addTxn(program);
  addCas(program);
  addCompact(program);
}
