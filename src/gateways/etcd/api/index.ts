/** The messages, lease ids and errors of etcd's API. */
export { etcdError, reasonOf, statusOf } from './errors.ts';
export { maxRequestItems, protobufFormat, type MessageFormat } from './formats.ts';
export { leaseIdOf, positiveId } from './lease-numbers.ts';
export { codec, type Draft, type Message, type MessageName } from './messages.ts';
