/**
 * Prints the output of `holdfast table notices`: a line for each notice that a session receives.
 */
import { unreachable, printable } from '../../base/index.ts';
import type { Notice, NoticeReason, Registry } from '../../client/index.ts';
import { outputTaken, printJson, printLine, type Format } from '../output.ts';
import { interruptible } from '../locks/under-lock.ts';

/** Prints notices until `count` is reached, or the process is asked to stop. */
export async function printNotices(
  registry: Registry,
  session: number,
  count: number,
  format: Format,
): Promise<void> {
  const stopping = interruptible('the end');
  try {
    const { signal } = stopping;
    let left = count;
    for await (const notice of registry.notices({ session, signal })) {
      print(format, notice);
      await outputTaken();
      if (--left <= 0) break;
    }
  } finally {
    stopping.end();
  }
}

function print(format: Format, notice: Notice): void {
  const { type, table, connection, reason, revision } = notice;
  const { id, key, type: edge, peer } = connection;
  if (format === 'json')
    printJson({ type, table, key, edge, peer, connection: id, reason, revision });
  else
    printLine(
      `${printable(table)}\t${printable(key)}\t${type}\t${inWords(reason)}\tconnection=${id}`,
    );
}

function inWords(reason: NoticeReason): string {
  switch (reason.type) {
    case 'exit':
      return `session ${reason.peer} ended (${reason.why})`;
    case 'erased':
      return reason.by === 0 ? 'erased' : `erased by session ${reason.by}`;
    case 'noentry':
      return 'there was no entry';
    case 'tableDown':
      return `the table was removed (${reason.why})`;
    default:
      return unreachable(reason);
  }
}
