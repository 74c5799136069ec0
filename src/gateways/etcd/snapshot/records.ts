/** The records that etcd stores in its database, beside the `KeyValue` of its API. */
import { MessageCodec } from '../protobuf/index.ts';

const RECORDS = {
  Lease: { ID: '1 long', TTL: '2 int' },
  User: { name: '1 bytes', password: '2 bytes', roles: '3 bytes*' },
  Role: { name: '1 bytes', keyPermission: '2 Permission*' },
  Permission: { permType: '1 int', key: '2 bytes', range_end: '3 bytes' },
} as const;

export const records: MessageCodec<typeof RECORDS> = new MessageCodec(RECORDS);
