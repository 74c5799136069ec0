/** Turns validated settings into options of the library, for `serve` and services alike. */
import { parseDiscover } from '../base/index.ts';
import { FLAG_NAMES, FLAGS, type FlagName, type FlagValues } from './table.ts';

type Values = Partial<FlagValues>;

/** How a value that is text becomes its option, where the two differ. */
const CONVERSIONS: { readonly [Name in FlagName]?: (text: string, values: Values) => unknown } = {
  discover: parseDiscover,
  'hand-over': (duration) => (duration === '0' ? 0 : duration),
  'skip-entry': (tokens) => tokens.split(',').map((token) => token.trim()),
  http: httpOf,
};

/** Returns an option for each value whose entry in the table names one. */
export function optionsOf(values: Values): Record<string, unknown> {
  const options: Record<string, unknown> = {};
  for (const name of FLAG_NAMES) {
    const { option } = FLAGS[name];
    const value = values[name];
    if (option === undefined || value === undefined) continue;
    const convert = CONVERSIONS[name];
    options[option] = convert && typeof value === 'string' ? convert(value, values) : value;
  }
  return options;
}

/** Builds the option `http`. The value `on` serves HTTP on the node's own port. */
function httpOf(binding: string, { 'http-page': hasPage = true }: Values): boolean | object {
  const page = hasPage ? {} : { page: false };
  if (binding === 'off') return false;
  if (binding === 'on') return hasPage || page;
  const withoutTls = /^http:\/\/(.*)/.exec(binding)?.[1];
  return withoutTls === undefined
    ? { listen: binding, ...page }
    : { listen: withoutTls, tls: false, ...page };
}
