/**
 * A node that keeps its log in PostgreSQL (`postgres-table.ts`), and counts its starts. It creates
 * the table `holdfast_example`.
 *
 *     DATABASE_URL=postgres://user@localhost/database npm run example postgres-store
 */
import { Holdfast, logStoreOn } from 'holdfast';
import { PostgresTable } from './postgres-table.ts';

const url = process.env['DATABASE_URL'];
if (url === undefined) {
  console.error('set DATABASE_URL, as in postgres://user@localhost/database');
  process.exit(2);
}

const store = logStoreOn(new PostgresTable(url, 'holdfast_example'));
const listen = `127.0.0.1:${process.env['PORT'] ?? 7471}`;
const node = await Holdfast.start({ id: 'a', listen, store });
console.log(`this is start ${await node.registry.increment('starts')} on this table`);
await node.stop();
