/** The file of a Worker whose node has a file store, and hosts `planner` if it is alone. */
import { workerData } from 'node:worker_threads';
import { FileLogStore, Holdfast } from '../../../src/index.ts';
import { planner } from './planner.ts';

const { path, ...options } = workerData;
const machines = options.peers === undefined ? { planner } : {};
Holdfast.serveThread({ ...options, store: new FileLogStore({ path }), machines });
