/**
 * Runs in an empty project that has the packed file installed: a node, a client, a put and a get.
 */
import { equal, ok } from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { Holdfast } from 'holdfast';
import { LevelLogStore } from 'holdfast/adapters/level';
import { connect } from 'holdfast/client';

ok(existsSync('node_modules/holdfast/dist/bundle/main.js'), 'the packed file lacks its bundle');

const store = new LevelLogStore({ path: 'data' });
const node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store });
const client = await connect({ endpoints: [node.address] });
await node.registry.put('greeting', 'hello');
const record = await client.registry.get('greeting');
equal(record?.text(), 'hello');
await client.close();
await node.stop();
console.log('a node of the packed file has started, and a client has read what was put');
