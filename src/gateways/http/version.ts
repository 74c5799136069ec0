import { RELEASE } from '../../base/index.ts';
import { ETCD_VERSION } from '../../protocol/index.ts';
import { json, type Reply } from './reply.ts';
import type { Call } from './route.ts';

export function version({ node, etcdVersion = ETCD_VERSION }: Call): Reply {
  return json({
    etcdserver: etcdVersion,
    etcdcluster: etcdVersion.replace(/\d+$/, '0'),
    holdfast: RELEASE,
    ...(node === undefined ? {} : { level: node.level() }),
  });
}
