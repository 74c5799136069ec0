/** Reads and writes the messages of protobuf, as a table describes them. */
export { isDefault, MessageCodec } from './codec.ts';
export type { Draft, FieldPlan, Message, MessagePlan } from './message-table.ts';
export { ItemCount } from './item-count.ts';
