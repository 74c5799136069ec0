/** All families of rows, in the order in which they run. */
import { backups, smallBackups } from './backups.ts';
import { busy } from './busy.ts';
import { closedGets, closedPuts } from './closed.ts';
import { cold } from './cold.ts';
import { distant } from './distant.ts';
import { distantLock } from './distant-lock.ts';
import { embeddedGets, embeddedPuts } from './embedded.ts';
import { getEndpoints, putEndpoints } from './endpoints.ts';
import { etcdGets, etcdPuts, etcdWatches } from './etcd-api.ts';
import { failover } from './failover.ts';
import type { Family } from './family.ts';
import { features } from './features.ts';
import { footprint } from './footprint.ts';
import { idle, idleAged } from './idle.ts';
import { inProcess, stateMachines } from './in-process.ts';
import { jobKeys, jobs } from './jobs.ts';
import { joining } from './joining.ts';
import { apply, keys, memory } from './keys.ts';
import { kubernetes } from './kubernetes.ts';
import { large } from './large.ts';
import { apart, get, mixed, put, putsOn, transaction, ttls, values, weakerGets } from './loads.ts';
import { locks, withLock } from './locks.ts';
import { overload, sharedKey } from './overload.ts';
import { recovery } from './recovery.ts';
import { service } from './service.ts';
import { sessions } from './sessions.ts';
import { slowDisk } from './slow-disk.ts';
import { longestCalls, snapshots } from './steps.ts';
import { stores } from './stores.ts';
import { watched } from './watched.ts';
import { watches } from './watches.ts';

export const FAMILIES: readonly Family[] = [
  put,
  putsOn('sqlite'),
  putsOn('level'),
  apart,
  get,
  embeddedPuts,
  embeddedGets,
  service,
  features,
  busy,
  overload,
  sharedKey,
  locks,
  withLock,
  cold,
  footprint,
  idle,
  idleAged,
  large,
  kubernetes,
  inProcess,
  stateMachines,
  jobs,
  jobKeys,
  joining,
  keys,
  recovery,
  backups,
  smallBackups,
  failover,
  slowDisk,
  distant,
  distantLock,
  weakerGets,
  mixed,
  transaction,
  ttls,
  values,
  putEndpoints,
  getEndpoints,
  closedPuts,
  closedGets,
  sessions,
  watches,
  watched,
  etcdPuts,
  etcdGets,
  etcdWatches,
  stores,
  apply,
  memory,
  snapshots,
  longestCalls,
];
