/** The public API as Markdown: a page of all names, and one for each entry of the package. */
import { format } from 'oxfmt';
import { FIRST_NAMES, TASK_TITLES, taskOf } from './api-tasks.ts';
import type { Declared, Kind } from './declarations.ts';
import { GENERATED, inCells, type Page } from './page.ts';
import type { Entry } from './public-api.ts';

/**
 * Declarations use types that they do not import, so tools that check `ts` examples would reject
 * them.
 */
const FENCE = 'text';

const SECTIONS: readonly (readonly [string, readonly Kind[]])[] = [
  ['Functions and values', ['function', 'value']],
  ['Classes', ['class']],
  ['Types', ['type']],
];
const UNEXPORTED = 'Types without an export';

/** For each declaration, its page and its heading there. */
type Places = ReadonlyMap<Declared, { readonly file: string; readonly slug: string }>;

interface Section {
  readonly title: string;
  readonly members: readonly Declared[];
}

interface EntryPage {
  readonly entry: Entry;
  readonly file: string;
  readonly sections: readonly Section[];
  /**
   * Declarations that this entry exports too, but that are described on the page of another entry.
   */
  readonly elsewhere: readonly Declared[];
}

export async function apiPages(entries: readonly Entry[]): Promise<Page[]> {
  const pages = arranged(entries);
  const places = placesOf(pages);
  const texts = pages.map(async (page) => ({
    file: `api/${page.file}`,
    text: await entryText(page, places),
  }));
  return [{ file: 'api.md', text: overview(pages, places) }, ...(await Promise.all(texts))];
}

/**
 * Assigns each declaration to one page. The main entry re-exports the smaller ones, so it comes
 * last.
 */
function arranged(entries: readonly Entry[]): EntryPage[] {
  const taken = new Set<Declared>();
  const take = (all: readonly Declared[]): Declared[] => {
    const free = all.filter((one) => !taken.has(one));
    for (const one of free) taken.add(one);
    return free.toSorted(byName);
  };
  const smallestFirst = entries.toSorted(
    (one, other) => other.specifier.split('/').length - one.specifier.split('/').length,
  );
  const own = new Map(smallestFirst.map((entry) => [entry, take(entry.exports)]));
  return entries.map((entry) => {
    const members = own.get(entry) ?? [];
    const sections = SECTIONS.map(([title, kinds]) => ({
      title,
      members: members.filter(({ kind }) => kinds.includes(kind)),
    }));
    const unexported = take(reachableFrom(members));
    return {
      entry,
      file: `${entry.specifier.replaceAll('/', '-')}.md`,
      sections: [...sections, { title: UNEXPORTED, members: unexported }].filter(
        (section) => section.members.length > 0,
      ),
      elsewhere: entry.exports.filter((one) => !members.includes(one)).toSorted(byName),
    };
  });
}

function byName(one: Declared, other: Declared): number {
  const [first, second] = [one.name.toLowerCase(), other.name.toLowerCase()];
  if (first !== second) return first < second ? -1 : 1;
  return one.name < other.name ? -1 : 1;
}

function reachableFrom(members: readonly Declared[]): Declared[] {
  const found = new Set(members);
  for (const one of found) for (const other of one.uses) found.add(other);
  return [...found];
}

/** Gives headings the anchors that GitHub gives them: repeated ones are numbered. */
function placesOf(pages: readonly EntryPage[]): Places {
  const places = new Map<Declared, { file: string; slug: string }>();
  for (const { file, sections, entry } of pages) {
    const counts = new Map([[slugOf(entry.specifier), 1]]);
    const nextSlug = (heading: string): string => {
      const slug = slugOf(heading);
      const count = counts.get(slug) ?? 0;
      counts.set(slug, count + 1);
      return count === 0 ? slug : `${slug}-${count}`;
    };
    for (const { title, members } of sections) {
      nextSlug(title);
      for (const one of members) places.set(one, { file, slug: nextSlug(one.name) });
    }
  }
  return places;
}

function slugOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\w\- ]/g, '')
    .replaceAll(' ', '-');
}

function table(rows: readonly string[]): string {
  return ['| name | purpose |', '|---|---|', ...rows].join('\n');
}

function overview(pages: readonly EntryPage[], places: Places): string {
  const link = (text: string, one: Declared): string => {
    const { file, slug } = places.get(one)!;
    return `[\`${text}\`](api/${file}#${slug})`;
  };
  const main = pages[0]!.entry.exports;
  const exported = pages.flatMap(({ entry }) => entry.exports);
  const first = FIRST_NAMES.map(([call, name, use]) => {
    return inCells(
      link(
        call,
        exported.find((one) => one.name === name)!,
      ),
      use,
    );
  });
  const all = pages.flatMap(({ entry, sections }) =>
    sections
      .filter(({ title }) => title !== UNEXPORTED)
      .flatMap(({ members }) => members.map((one) => ({ one, from: entry.specifier }))),
  );
  const tasks = TASK_TITLES.flatMap((title) => {
    const members = all.filter(({ one }) => taskOf(one) === title);
    const types = members.filter(({ one }) => one.kind === 'type');
    const rows = members
      .filter(({ one }) => one.kind !== 'type')
      .map(({ one, from }) => {
        const origin = main.includes(one) ? '' : ` From \`${from}\`.`;
        return inCells(link(one.name, one), summaryOf(one) + origin);
      });
    const names = types.map(({ one }) => link(one.name, one)).join(', ');
    return [
      `## ${title}`,
      rows.length === 0 ? [] : table(rows),
      names === '' ? [] : `Types: ${names}.`,
    ].flat();
  });
  const modules = pages.map(({ entry, file }) => `[\`${entry.specifier}\`](api/${file})`);
  return [
    GENERATED,
    '# API',
    'Most programs need only these names. Nodes and clients both have a ' +
      '`registry`, and every setting has a default.',
    table(first),
    'The sections below list all exports by task. ' +
      `Each module has its own page: ${modules.join(', ')}. ` +
      '`holdfast` also exports everything that `holdfast/client` does.',
    ...tasks,
  ].join('\n\n');
}

/** The first sentence, unless the comment begins with a list. */
function summaryOf({ comment }: Declared): string {
  const [prose = ''] = proseOf(comment).split(/^- |\n\n|^```/m);
  return /^[\s\S]*?\.(?=\s|$)/.exec(prose)?.[0] ?? prose.trim().replace(/:$/, '.');
}

async function entryText(page: EntryPage, places: Places): Promise<string> {
  const { entry, file, sections, elsewhere } = page;
  const parts = [GENERATED, `# \`${entry.specifier}\``, markdownOf(entry.comment)];
  if (elsewhere.length > 0) {
    const links = elsewhere.map((one) => linkTo(one, file, places)).join(', ');
    parts.push(`It also exports these names, which are described on other pages: ${links}.`);
  }
  for (const { title, members } of sections) {
    parts.push(`## ${title}`);
    if (title === UNEXPORTED) {
      parts.push('Declarations above use these types. Programs cannot import them by name.');
    }
    parts.push(...(await Promise.all(members.map((one) => declaredText(one, file, places)))));
  }
  return parts.filter((part) => part !== '').join('\n\n');
}

async function declaredText(one: Declared, file: string, places: Places): Promise<string> {
  const formatted = await format('api.d.ts', one.code, { printWidth: 100, singleQuote: true });
  const [error] = formatted.errors;
  if (error !== undefined) throw new Error(`${one.name} cannot be formatted: ${error.message}`);
  const code = formatted.code.replaceAll(/^(export )?(declare )?/gm, '').trim();
  const uses = one.uses.toSorted(byName).map((used) => linkTo(used, file, places));
  const parts = [
    `### \`${one.name}\``,
    `\`\`\`${FENCE}\n${code}\n\`\`\``,
    markdownOf(one.comment),
    uses.length === 0 ? '' : `Uses ${uses.join(', ')}.`,
  ];
  return parts.filter((part) => part !== '').join('\n\n');
}

function linkTo(one: Declared, from: string, places: Places): string {
  const { file, slug } = places.get(one)!;
  return `[\`${one.name}\`](${file === from ? '' : file}#${slug})`;
}

const TAG = /^@(\w+) ?/m;

/** A comment up to its first tag, on one line for each paragraph. */
function proseOf(comment: string): string {
  return comment
    .split(TAG)[0]!
    .replaceAll(/\{@link (\w+)\}/g, '`$1`')
    .trim();
}

/** A comment with its tags as Markdown. */
function markdownOf(comment: string): string {
  const [, ...tags] = comment.split(new RegExp(TAG, 'gm'));
  const parts = [proseOf(comment).replaceAll(/^```\w+$/gm, `\`\`\`${FENCE}`)];
  for (let i = 0; i < tags.length; i += 2) {
    const [tag = '', text = ''] = [tags[i], tags[i + 1]?.trim()];
    switch (tag) {
      case 'example':
        parts.push(`\`\`\`${FENCE}\n${text}\n\`\`\``);
        break;
      case 'throws':
        parts.push(`Throws ${text}`);
        break;
      case 'param':
        parts.push(text.replace(/^(\w+) /, '`$1`: '));
        break;
      default:
        throw new Error(`@${tag} has no form in the reference pages yet`);
    }
  }
  return parts.filter((part) => part !== '').join('\n\n');
}
