/**
 * Fills the tables of settings and limits in `configuration.md`. The rest of that page is written
 * by hand.
 */
import { readFileSync } from 'node:fs';
import { FIRST_LEVEL } from '../../src/base/index.ts';
import { defaultLimits, Holdfast, MemoryLogStore } from '../../src/index.ts';
import { SETTING_TABLES } from '../../src/settings/setting-tables.ts';
import { commentText } from './declarations.ts';
import { inCells, type Page } from './page.ts';
import type { Entry } from './public-api.ts';

const FILE = 'configuration.md';

type Values = Readonly<Record<string, number | boolean>>;

export function configurationPage(api: readonly Entry[]): Page {
  // Some defaults follow from other settings, so the page shows those that a node really uses.
  const used = Holdfast.check({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() });
  const defaults: Readonly<Record<string, Values>> = {
    NodeSettings: { ...used.settings },
    RegistryLimits: { ...defaultLimits },
    ServiceLimits: { ...used.serviceLimits },
  };
  let text = readFileSync(`docs/reference/${FILE}`, 'utf8').trimEnd();
  for (const [type, values] of Object.entries(defaults)) {
    const mark = `<!-- \`npm run docs:reference\` writes this table from \`${type}\`. -->\n\n`;
    const [before, after] = text.split(mark);
    if (after === undefined) throw new Error(`${FILE} lacks the line ${mark}`);
    text = `${before}${mark}${tableOf(api, type, values)}\n${after.replace(/^(?:\|.*\n)*/, '')}`;
  }
  return { file: FILE, text };
}

/** One row for each member of a public interface, with the member's comment as its meaning. */
function tableOf(api: readonly Entry[], type: string, defaults: Values): string {
  const { code } = api.flatMap(({ exports }) => exports).find(({ name }) => name === type)!;
  const members = code.matchAll(/(\/\*\*[^]*?\*\/)?\s*readonly (\w+)\??:/g);
  const rows = [...members].map(([, comment, name = '']) => {
    if (comment === undefined) throw new Error(`${type}.${name} needs a comment for the manual`);
    const meaning = [commentText(comment), ...rulesOfLimit(name)].join(' ');
    return inCells(`\`${name}\``, shownValue(name, defaults[name]!), meaning);
  });
  return [inCells('name', 'default', 'meaning'), '|---|---|---|', ...rows].join('\n');
}

/** The sentences about the maximum and the level of a cluster limit. */
function rulesOfLimit(name: string): string[] {
  if (!(name in SETTING_TABLES.limits)) return [];
  const { max, level } = SETTING_TABLES.limits[name as keyof typeof defaultLimits];
  return [
    ...(max === undefined ? [] : [`It is at most ${max.toLocaleString('en-US')}.`]),
    ...(level === FIRST_LEVEL ? [] : [`It needs level ${level}.`]),
  ];
}

const UNITS: Readonly<Record<string, readonly (readonly [string, number])[]>> = {
  Ms: [
    ['d', 86_400_000],
    ['min', 60_000],
    ['s', 1_000],
    ['ms', 1],
  ],
  Bytes: [
    ['MiB', 1_048_576],
    ['KiB', 1_024],
  ],
};

/** A value as the manual writes it, in a unit that fits its name: `400 ms`, `1.5 MiB`, `10,000`. */
export function shownValue(name: string, value: number | boolean): string {
  if (value === Infinity) return 'Infinity';
  if (typeof value === 'boolean') return `\`${value}\``;
  const [kind = ''] = /Ms$|Bytes/.exec(name) ?? [];
  const [unit, size] = UNITS[kind]?.find((one) => value >= one[1]) ?? ['', 1];
  return `${(value / size).toLocaleString('en-US')} ${unit}`.trim();
}
