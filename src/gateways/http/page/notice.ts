/** What the page says about a write. */
import { NoResponse, Rejection } from './server.ts';
import { h, type Child } from './tree.ts';

export interface Notice {
  /** A `rejected` write has no effect. An `unknown` one may have been applied, or may still be. */
  readonly kind: 'info' | 'rejected' | 'unknown';
  readonly text: string;
}

/** Describes a failed write, which was meant to leave `subject` in the state `done`. */
export function failureOf(error: unknown, subject: string, done: string): Notice {
  if (error instanceof Rejection && !error.isInDoubt) {
    return { kind: 'rejected', text: `Not ${done}: ${error.message}` };
  }
  const cause = error instanceof NoResponse ? 'the node did not respond' : messageOf(error);
  const doubt = `It is unknown whether ${subject} was ${done}, and it may still happen`;
  return { kind: 'unknown', text: `${doubt}. Check before you try again. The cause: ${cause}` };
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function noticeLines(notice: Notice | undefined): Child[] {
  if (notice === undefined) return [];
  return [h('p', { class: notice.kind === 'info' ? '' : 'problem' }, notice.text)];
}
