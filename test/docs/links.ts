/** The links of the manual's pages, to files of the repository and to headings in them. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path/posix';

export function linkFaults(page: string): string[] {
  return linksOf(page).flatMap(({ line, target }) => {
    const fault = faultOf(page, target);
    return fault === undefined ? [] : [`${page}:${line}: ${fault}`];
  });
}

/** The files and folders that a page links to, as paths in the repository. */
export function linkedFiles(page: string): string[] {
  return linksOf(page).map(({ target }) => fileOf(page, target));
}

function linksOf(page: string): { line: number; target: string }[] {
  return withoutCode(page).flatMap((text, i) =>
    [...text.matchAll(/\]\((?!\w+:)([^)\s]+)\)/g)].map(([, target = '']) => ({
      line: i + 1,
      target,
    })),
  );
}

function fileOf(page: string, target: string): string {
  const [path = ''] = target.split('#');
  return path === '' ? page : join(dirname(page), path);
}

/** Returns why a link of this page is dead, if it is. */
export function faultOf(page: string, target: string): string | undefined {
  const [, heading] = target.split('#');
  const file = fileOf(page, target);
  if (!existsSync(file)) return `there is no ${file}`;
  if (heading === undefined || statSync(file).isDirectory()) return undefined;
  return headingsOf(file).has(heading) ? undefined : `${file} has no heading #${heading}`;
}

/** By the names that GitHub gives them: words in lower case, joined by hyphens. */
function headingsOf(file: string): Set<string> {
  const names = new Set<string>();
  for (const line of withoutCode(file)) {
    const [, title] = /^#+ (.*)/.exec(line) ?? [];
    if (title === undefined) continue;
    const text = title.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1').toLowerCase();
    const name = text.replaceAll(/[^\p{L}\p{N}\s_-]/gu, '').replaceAll(' ', '-');
    let free = name;
    for (let i = 1; names.has(free); i++) free = `${name}-${i}`;
    names.add(free);
  }
  return names;
}

/** The lines of a page; those of code blocks are empty. */
function withoutCode(file: string): string[] {
  let isCode = false;
  return readFileSync(file, 'utf8')
    .split('\n')
    .map((line) => {
      const isFence = /^\s*```/.test(line);
      if (isFence) isCode = !isCode;
      return isCode || isFence ? '' : line;
    });
}
