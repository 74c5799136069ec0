/** HTTP/2 itself, by programs that have their own: h2load and curl. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Holdfast, MemoryLogStore } from '../../../src/index.ts';
import { codec } from '../../../src/gateways/etcd/api/index.ts';
import { frameMessage } from '../../../src/gateways/etcd/grpc/messages.ts';
import { run, type SuiteContext, type Suite } from './suite.ts';

const CALLS = 20_000;
const GRPC = 'content-type: application/grpc';

export const HTTP2: Suite = {
  name: 'http2',
  packages: ['nghttp2-client', 'curl'],
  check: runSuite,
};

async function runSuite({ directory, report }: SuiteContext): Promise<void> {
  const store = new MemoryLogStore();
  await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, etcd: true });
  await node.registry.put('k', 'value');
  const request = join(directory, 'request');
  const key = new Uint8Array(Buffer.from('k'));
  const message = codec.encode('PutRequest', { key, value: new Uint8Array(500) });
  await writeFile(request, frameMessage(message));
  const url = `http://${node.address}/etcdserverpb.KV`;

  const connections = ['--clients=10', '--max-concurrent-streams=100', `--requests=${CALLS}`];
  const options = [...connections, `--data=${request}`, `--header=${GRPC}`, `${url}/Put`];
  const load = (await run('h2load', options)).stdout;
  report(
    `h2load: ${/requests: .*/.exec(load)?.[0]}`,
    load.includes(` ${CALLS} succeeded, 0 failed`),
  );

  await writeFile(request, frameMessage(codec.encode('RangeRequest', { key })));
  const about = ['--silent', '--show-error', '--http2-prior-knowledge', '--dump-header', '-'];
  const sent = ['--header', GRPC, '--data-binary', `@${request}`, `${url}/Range`];
  const response = (await run('curl', [...about, ...sent], { encoding: 'latin1' })).stdout;
  report('curl gets the status of a call behind its message', /grpc-status: 0\r$/m.test(response));
  const probe = (await run('curl', [...about, `http://${node.address}/health`])).stdout;
  report('curl gets the health in HTTP/2', probe.startsWith('HTTP/2 200'));
}
