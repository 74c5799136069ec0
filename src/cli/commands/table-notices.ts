/**
 * Prints the output of `holdfast table notices`: a line for each notice that a session receives.
 */
import { unreachable, printable } from '../../base/index.ts';
import type { Notice, NoticeReason } from '../../client/index.ts';
import { printJson, printLine, type Format } from '../output.ts';

export function printNotice(format: Format, notice: Notice): void {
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
