/** Publishes each page as Markdown too, and lists the pages in `llms.txt`. */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readContents } from './contents.mjs';
import { read } from './pages.mjs';
import { BASE, OUTPUT, STAGE } from './paths.mjs';

export const SUMMARY = read('README.md').split('\n\n')[1];

const linesOf = ({ title, link, items }) =>
  items?.flatMap(linesOf) ?? [`- [${title}](${BASE}${link.slice(1)})`];

export function publishMarkdown() {
  cpSync(STAGE, OUTPUT, { recursive: true });
  const start = { text: 'Start', title: 'Overview and install', link: '/index.md' };
  const parts = [start, ...readContents()].map(
    (section) => `## ${section.text}\n\n${linesOf(section).join('\n')}\n`,
  );
  writeFileSync(join(OUTPUT, 'llms.txt'), [`# Holdfast\n\n> ${SUMMARY}\n`, ...parts].join('\n'));
}
