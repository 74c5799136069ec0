/**
 * The entry `holdfast` with the gateways imported statically. Two conditions in `package.json`
 * choose it where `import()` would do harm:
 * - `module`: a bundler writes a separate file for each `import()`, and `rollup --file` fails.
 * - `require`: tsx compiles required modules to CommonJS, and `import()` would load second copies.
 *
 * `sideEffects` in `package.json` lists this file, or bundlers would drop the assignments.
 */
import { gateways } from './embed/gateways.ts';
import * as etcd from './gateways/etcd/index.ts';
import * as etcdSnapshot from './gateways/etcd/snapshot/index.ts';
import * as http from './gateways/http/index.ts';

export * from './index.ts';

gateways.http = () => Promise.resolve(http);
gateways.etcd = () => Promise.resolve(etcd);
gateways.etcdSnapshot = () => Promise.resolve(etcdSnapshot);
