export { decodeQueryResponse, encodeQueryResponse } from './query-response.ts';
export {
  BARE_HEADER,
  decodeCommand,
  decodeWithin,
  encodeCommand,
  encodeBatch,
  isBatchable,
  commandsInBatch,
  countCommands,
  lengthHint,
  levelForCommand,
  rightsChangeIn,
  useOfCommand,
  type DecodedCommand,
} from './command.ts';
export { MAX_COMMAND_ITEMS } from './item-limit.ts';
export { MAX_BATCH_BYTES, MAX_PART_BYTES } from './batch.ts';
export {
  causeNumber,
  causeOf,
  decodeEvents,
  decodeEventsInParts,
  encodeEvents,
  encodeEventsInSteps,
} from './events.ts';
export {
  decodeLeaseResponse,
  decodeLeaseQuery,
  encodeLeaseResponse,
  encodeLeaseQuery,
  hasLeaseLogin,
  withLeaseLogin,
} from './lease.ts';
export { denialIn } from './error.ts';
export { decodeQuery, encodeQuery, isQuickQuery, isRightsQuery, isTreeQuery } from './query.ts';
export { indexTxnResult, type IndexedBranch, type IndexedOpResult } from './indexed-txn.ts';
export { resultsIn, splitResults } from './batch.ts';
export { withLogin, withoutLogin } from './login.ts';
export { decodeNotice } from './notice.ts';
export { EDGE_TYPES } from './table.ts';
export {
  decodeResult,
  encodeResult,
  isRejection,
  openedIn,
  revisionIn,
  type SentCommand,
} from './result.ts';
export { splitOpened, type SessionGrant } from './opening.ts';
export { pastGet } from './range.ts';
