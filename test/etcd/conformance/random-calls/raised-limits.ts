/** Limits above the defaults of both servers, and calls that need them. */
import type { AnyCall } from '../../support/client.ts';
import { bytes } from '../../support/node.ts';

const MIB = 1024 * 1024;

export const RAISED = { maxTxnOps: 2_000, maxValueBytes: 4_194_304 } as const;
export const RAISED_FLAGS: Readonly<Record<string, number>> = {
  'max-txn-ops': RAISED.maxTxnOps,
  'max-request-bytes': 2 * RAISED.maxValueBytes,
};

function puts(length: number): AnyCall {
  const success = Array.from({ length }, (_, i) => ({ request_put: { key: bytes(`L/${i}`) } }));
  return { name: 'Txn', request: { success } };
}

export function largeCalls(): readonly AnyCall[] {
  const all = { key: bytes('L/'), range_end: bytes('L0') };
  return [
    puts(RAISED.maxTxnOps),
    puts(RAISED.maxTxnOps + 1),
    { name: 'Put', request: { key: bytes('L/value'), value: new Uint8Array(3 * MIB) } },
    { name: 'Range', request: all },
    { name: 'DeleteRange', request: all },
  ];
}
