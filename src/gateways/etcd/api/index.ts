/** The vocabulary of etcd's API: messages, lease ids and errors. */
export { etcdError, reasonOf, statusOf } from './errors.ts';
export { maxRequestItems, protobufFormat, type MessageFormat } from './formats.ts';
export { leaseIdOf, leaseNumber, positiveId } from './lease-numbers.ts';
export { codec, type Draft, type Message, type MessageName } from './messages.ts';
