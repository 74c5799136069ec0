/** A table-driven protobuf codec. */
export { isDefault, MessageCodec } from './codec.ts';
export type { Draft, FieldPlan, List, Message, MessagePlan } from './message-table.ts';
export { ItemCount } from './item-count.ts';
export { protobufChunks, type Chunks } from './chunks.ts';
export { isLong, itemsIn, segmentsOf } from './segments.ts';
