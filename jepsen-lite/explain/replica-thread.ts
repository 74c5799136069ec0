/** A thread with one replica, whose modules no other replica shares. */
import { parentPort, workerData } from 'node:worker_threads';
import { importTest } from '../user/import-test.ts';
import type { MachineTest } from '../user/machine-test.ts';
import { whilePatched } from './ambient/patches.ts';
import { runReplica, type ReplicaOrder } from './replica.ts';

export interface ThreadOrder extends ReplicaOrder {
  /** The path of the user's test module. */
  readonly file: string;
  readonly isEarlier: boolean;
}

const { file, isEarlier, ...order } = workerData as ThreadOrder;
const test = await whilePatched(() => importTest<MachineTest>(file));
const { stateMachine } = (isEarlier ? test.earlier : undefined) ?? test;
parentPort?.postMessage(await runReplica(stateMachine, order), []);
