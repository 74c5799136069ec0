import { TABLE_PREFIX, tableInKey } from '../../registry/schema/index.ts';
import { textOf } from '../values/records.ts';
import { knownOptions } from '../values/option-names.ts';
import { recordsUnder } from '../calls/reads.ts';
import { NoticeConsumers, NoticeStream } from './notices.ts';
import { encodeTableName, findTable } from './table-values.ts';
import { TableHandle } from './table.ts';
import type { Key } from '../api/common.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { NoticeOptions, Notices } from '../api/notices.ts';
import type { Table, TableDetails, TableOptions } from '../api/tables.ts';
import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

/** Opens and lists tables, and reads the notices of their edges. */
export class Tables {
  readonly #calls: RegistryCalls;
  readonly #consumers: NoticeConsumers;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
    this.#consumers = new NoticeConsumers(calls);
  }

  async open(name: Key, options: TableOptions): Promise<Table> {
    const table = encodeTableName(name);
    const existed = await this.#open(table, options);
    const { session } = options;
    return new TableHandle(this.#calls, this.#consumers, { name: table, existed, session });
  }

  async list(options: ReadOptions): Promise<readonly TableDetails[]> {
    const records = await recordsUnder(this.#calls, TABLE_PREFIX, options);
    return records.map(({ key, session, createRevision }) => {
      return { name: textOf(tableInKey(key)), session: session || undefined, createRevision };
    });
  }

  notices(options: NoticeOptions): Notices {
    knownOptions('notices', options);
    return new NoticeStream(this.#calls, this.#consumers, options);
  }

  close(): void {
    this.#consumers.close();
  }

  /** Opens a table. Returns whether it existed before. */
  async #open(table: string, options: TableOptions): Promise<boolean> {
    knownOptions('table', options);
    if (options.create === false) {
      const { timeout, signal } = options;
      const call = {
        ...(timeout === undefined ? {} : { timeout }),
        ...(signal === undefined ? {} : { signal }),
      };
      await findTable(this.#calls, table, call);
      return true;
    }
    const linked = options.link === true;
    const deadline = this.#calls.deadline(options);
    const command = { type: 'openTable', table, linked } as const;
    const { result } = await this.#calls.inSession(options.session, deadline, linked, (acting) =>
      this.#calls.proposeAs(command, acting, deadline, true),
    );
    return resultOf(result, 'table').existed;
  }
}
