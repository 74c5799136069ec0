import { HoldfastError } from '../../base/index.ts';
import {
  dateOf,
  MAX_ASKED,
  type FencingToken,
  type SessionId,
} from '../../registry/schema/index.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { Registry } from '../api/registry.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { resultOf } from '../calls/results.ts';
import { list, wholeNumber } from '../values/arguments.ts';
import { encodeKey } from '../values/records.ts';
import { reader } from './past-reads.ts';

/** See `Registry.grantDates`. */
export async function grantDates(
  calls: RegistryCalls,
  holders: Parameters<Registry['grantDates']>[0],
  options: ReadOptions,
): Promise<(Date | undefined)[]> {
  const read = reader(calls, options, calls.deadline(options, 'read'));
  const asked = list(holders, 'holders').map((holder) => ({
    session: wholeNumber(holder?.session, 'session') as SessionId,
    name: encodeKey(holder.name, 'name'),
    token: wholeNumber(holder.token, 'token') as FencingToken,
  }));
  const dates: (Date | undefined)[] = [];
  try {
    while (dates.length < asked.length) {
      const some = asked.slice(dates.length, dates.length + MAX_ASKED);
      const { clock, times } = resultOf(await read({ type: 'grants', holders: some }), 'grants');
      for (const time of times) {
        dates.push(time === undefined ? undefined : new Date(dateOf(clock, time)));
      }
    }
  } catch (error) {
    // A node of the previous release knows no grants.
    if (!(error instanceof HoldfastError) || error.fields?.reason !== 'unknown-query') throw error;
  }
  return asked.map((_, i) => dates[i]);
}
