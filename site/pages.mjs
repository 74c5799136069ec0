/** Copies the repository's Markdown for the generator. The pages need no markup for the site. */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, extname, join, posix } from 'node:path';
import { ROOT, STAGE } from './paths.mjs';

/** A block of code, which stays as it is, or the path of a relative link. */
const CODE_OR_LINK = /^ *```[^]*?^ *```|(?<=\]\()(?!\w+:)([^)#\s]+)/gm;
const HIDDEN_COMMENT = /^<!--[^]*?-->\n/gm;

export const read = (path) => readFileSync(join(ROOT, path), 'utf8');

/** A folder's README is its index page. */
export const stagedPath = (path) => path.replace(/README\.md$/, 'index.md');

export function stagePages() {
  rmSync(STAGE, { recursive: true, force: true });
  cpSync(join(ROOT, 'docs/images'), join(STAGE, 'docs/images'), { recursive: true });
  const manual = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' });
  const paths = [...readdirSync(ROOT), ...manual.map((path) => `docs/${path}`)];
  for (const page of paths.filter((path) => path.endsWith('.md'))) {
    const text = read(page)
      .replaceAll(HIDDEN_COMMENT, '')
      .replaceAll(CODE_OR_LINK, (code, link) => (link ? stageTarget(page, link) : code));
    write(stagedPath(page), text);
  }
}

/** Returns the link as the site needs it. A linked source file becomes a page that shows it. */
function stageTarget(page, link) {
  if (/\.(md|png|svg)$/.test(link)) return stagedPath(link);
  const file = posix.join(dirname(page), link);
  const fence = '````';
  write(
    `${file}-source.md`,
    `# ${file}\n\n${fence}${extname(file).slice(1)}\n${read(file)}${fence}\n`,
  );
  return `${link}-source.md`;
}

function write(path, text) {
  mkdirSync(dirname(join(STAGE, path)), { recursive: true });
  writeFileSync(join(STAGE, path), text);
}
