import { Holdfast, MemoryLogStore } from 'holdfast';
import { connect } from 'holdfast/client';

async function main(): Promise<void> {
  const options = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() };
  const node = await Holdfast.start({ ...options, http: true, etcd: true });
  const client = await connect({ endpoints: [node.address] });
  await client.registry.withLock('job', {}, () => client.registry.put('k', 'v'));
  const body = JSON.stringify({ key: btoa('k') });
  const range = await fetch(`http://${node.address}/v3/kv/range`, { method: 'POST', body });
  const { kvs } = (await range.json()) as { kvs: [{ value: string }] };
  const page = await fetch(`http://${node.address}/`);
  console.log(`${atob(kvs[0].value)} ${page.status}`);
  await client.close();
  await node.stop();
}
void main();
