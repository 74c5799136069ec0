/** The examples in the comments of the sources: after `@example`, or in a fence for TypeScript. */
import { readdirSync, readFileSync } from 'node:fs';
import type { Block } from './pages.ts';

const COMMENT = /^ *\/\*\*[^]*?\*\//gm;
const EXAMPLE = /(?<=@example\s)[^]*?(?=\n@|$)|(?<=```[jt]s\n)[^]*?(?=```)/g;
/** The files with examples of what the package does not export. */
const INTERNAL = new Set([
  'jepsen-lite/report/report.ts',
  'src/wire/outgoing-batch.ts',
  'src/registry/schema/tree-compare.ts',
]);

export function typeScript(page: string, line: number, text: string): Block {
  return { page, line, language: 'ts', text: `${text}\n`, declarations: '', caption: '' };
}

export function apiExamples(): Block[] {
  return ['src', 'adapters', 'jepsen-lite'].flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts') && !INTERNAL.has(`${folder}/${path}`))
      .flatMap((path) => examplesOf(`${folder}/${path}`)),
  );
}

export function examplesOf(page: string): Block[] {
  const source = readFileSync(page, 'utf8');
  return Array.from(source.matchAll(COMMENT)).flatMap((comment) => {
    const prose = comment[0].slice(0, -'*/'.length).replaceAll(/^ *\* ?/gm, '');
    return Array.from(prose.matchAll(EXAMPLE), (example) => {
      const before = source.slice(0, comment.index) + prose.slice(0, example.index);
      return typeScript(page, before.split('\n').length, example[0]);
    });
  });
}
