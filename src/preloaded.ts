/**
 * The entry `holdfast` with all its parts imported statically. Two conditions in `package.json`
 * choose it where `import()` would do harm:
 * - `module`: a bundler writes a separate file for each `import()`, and `rollup --file` fails.
 * - `require`: tsx compiles required modules to CommonJS, and `import()` would load second copies.
 *
 * `sideEffects` in `package.json` lists this file, or bundlers would drop the assignments.
 */
import * as backups from './backups/index.ts';
import * as node from './embed/node-code.ts';
import { nodeCode } from './embed/node-loader.ts';
import { onDemand } from './embed/on-demand.ts';
import * as thread from './embed/thread/thread-code.ts';
import { threadCode } from './embed/thread/service-thread.ts';
import * as etcd from './gateways/etcd/index.ts';
import * as etcdSnapshot from './gateways/etcd/snapshot/index.ts';
import * as http from './gateways/http/index.ts';

export * from './index.ts';

nodeCode.load = () => Promise.resolve(node);
onDemand.backups = () => Promise.resolve(backups);
onDemand.http = () => Promise.resolve(http);
onDemand.etcd = () => Promise.resolve(etcd);
onDemand.etcdSnapshot = () => Promise.resolve(etcdSnapshot);
threadCode.load = () => Promise.resolve(thread);
