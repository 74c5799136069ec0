/**
 * What bundlers get for `holdfast`, through the condition `module` in `package.json`.
 *
 * A bundler writes a separate file for a module that is only loaded by `import()`, and
 * `rollup --file` fails. This entry also imports the gateways statically, so a program stays one
 * file. `sideEffects` in `package.json` lists it, or bundlers would drop the assignments.
 */
import { gateways } from './embed/gateways.ts';
import * as etcd from './gateways/etcd/index.ts';
import * as etcdSnapshot from './gateways/etcd/snapshot/index.ts';
import * as http from './gateways/http/index.ts';

export * from './index.ts';

gateways.http = () => Promise.resolve(http);
gateways.etcd = () => Promise.resolve(etcd);
gateways.etcdSnapshot = () => Promise.resolve(etcdSnapshot);
