/** Keeps the view in the URL fragment, so that a link shows the same view. */
import type { Text } from './data.ts';

export const TABS = ['locks', 'sessions', 'keys', 'changes', 'machines', 'jobs'] as const;
export type Tab = (typeof TABS)[number];

export interface Route {
  readonly tab: Tab;
  /** The past time that is shown, in ms since 1970; undefined for the present. */
  readonly at: number | undefined;
  readonly search: string;
  /** The key prefix that the keys tab shows as a folder. */
  readonly prefix: Text;
  /** Whether the list shows only locks that have waiters. */
  readonly isWaited: boolean;
  /** The lock, session, key, revision, machine or queue whose details are open. */
  readonly chosen: Text | undefined;
}

export function readAddress(hash: string): Route {
  const [name = '', ...rest] = hash.replace(/^#/, '').split('?');
  const fields = new URLSearchParams(rest.join('?'));
  const textOf = (field: string): Text | undefined => {
    const hex = fields.get(`${field}Hex`);
    return hex !== null && /^(?:[\da-f]{2})+$/.test(hex)
      ? { hex }
      : (fields.get(field) ?? undefined);
  };
  const at = Date.parse(fields.get('at') ?? '');
  return {
    tab: TABS.find((tab) => tab === name) ?? 'locks',
    at: Number.isNaN(at) ? undefined : at,
    search: fields.get('search') ?? '',
    prefix: textOf('prefix') ?? '',
    isWaited: fields.has('waited'),
    chosen: textOf('open'),
  };
}

export function addressOf({ tab, at, search, prefix, isWaited, chosen }: Route): string {
  const fields = new URLSearchParams();
  if (at !== undefined) fields.set('at', new Date(at).toISOString().replace('.000Z', 'Z'));
  if (search !== '') fields.set('search', search);
  if (isWaited) fields.set('waited', '1');
  if (prefix !== '') setText(fields, 'prefix', prefix);
  if (chosen !== undefined) setText(fields, 'open', chosen);
  const query = fields.toString().replaceAll('%2F', '/').replaceAll('%3A', ':');
  return `#${tab}${query === '' ? '' : `?${query}`}`;
}

/** The URL of one entry, within its unfiltered list. */
export function addressOfEntry(tab: Tab, chosen: Text, at: number | undefined): string {
  const isInFolder = tab === 'keys' && typeof chosen === 'string';
  const prefix = isInFolder ? chosen.slice(0, chosen.lastIndexOf('/') + 1) : '';
  return addressOf({ tab, at, chosen, prefix, search: '', isWaited: false });
}

/** Adds the URL parameter `name`, or `nameHex` for bytes that are not valid UTF-8. */
export function setText(fields: URLSearchParams, name: string, text: Text): void {
  if (typeof text === 'string') fields.append(name, text);
  else fields.append(`${name}Hex`, text.hex);
}

/** Whether two keys or names are the same. */
export function isSame(one: Text | undefined, other: Text | undefined): boolean {
  if (typeof one === 'object' && typeof other === 'object') return one.hex === other.hex;
  return one === other;
}
