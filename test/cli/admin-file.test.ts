/** An admin who has lost all credentials regains access through a file on a node. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from '../../src/client/index.ts';
import { readAdmin, restoreAdmin } from '../../src/cli/logins/admin-file.ts';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { freePorts } from '../support/ports.ts';
import { startCli } from './run-cli.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-admin-'));
after(() => rmSync(directory, { recursive: true }));

function file(name: string, text: string, mode = 0o600): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  chmodSync(path, mode);
  return path;
}

test('[CLI-530] a node gives a lost admin all rights and a password again', async () => {
  const log: string[] = [];
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    peers: { a: '127.0.0.1:0' },
    store: new MemoryLogStore(),
    log: (level, line) => log.push(`${level} ${line}`),
  });
  const { access } = node.registry;
  await restoreAdmin(node, { name: 'new', password: 'n' });
  await access.addUser('ada', { password: 'forgotten' });
  await access.enableAuth();
  await restoreAdmin(node, { name: 'ada', password: 'a' });
  for (const [user, password] of Object.entries({ new: 'n', ada: 'a' })) {
    await using client = await connect({ endpoints: [node.address], user, password });
    const { roles } = await client.registry.access.whoami();
    assert.deepEqual(
      roles.map(({ name }) => name),
      ['root'],
    );
    assert.ok(log.some((line) => line.startsWith(`warn user ${user} was given all permissions`)));
  }
});

test('[CLI-530] serve does so with the name and password in a file', async () => {
  const [port] = await freePorts(1);
  const listen = ['--listen', `127.0.0.1:${port}`, '--store', 'memory'];
  const admin = ['--admin-file', file('admin', 'ops\nfound again\n')];
  const node = startCli(['serve', '--id', 'a', ...listen, ...admin]);
  await node.printed(/user ops was given all permissions and the password in --admin-file/);
  node.kill('SIGTERM');
  assert.equal((await node.result).code, 0);
});

test('[CLI-530] a file that others may use, or that is not whole, is rejected', async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [file('open', 'ops\npass\n', 0o640), /other users can access the admin file .*chmod 600/],
    [file('short', 'ops\n'), /must have two lines: a user name, and a password/],
    [join(directory, 'none'), /cannot read the admin file/],
  ];
  for (const [path, why] of cases) await assert.rejects(readAdmin(path), why);
});
