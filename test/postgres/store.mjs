/** The example's store as the suites take it. Their child processes import this module too. */
import { createHash } from 'node:crypto';
import { logStoreOn } from 'holdfast';
import { PostgresTable } from '../../dist/examples/postgres-store/postgres-table.js';

export function tableOf(directory) {
  return `log_${createHash('sha256').update(directory).digest('hex').slice(0, 32)}`;
}

export function createStore(directory) {
  return logStoreOn(new PostgresTable(process.env.DATABASE_URL, tableOf(directory)));
}
