import { slug } from 'github-slugger';
import { readContents } from '../contents.mjs';
import { SUMMARY } from '../llms.mjs';
import { BASE, OUTPUT, STAGE } from '../paths.mjs';

/** Long lists of rules and changes, which would match nearly every search. */
const NOT_SEARCHED = /^(SPEC|CHANGELOG|LICENSE|examples\/|docs\/(index|internals\/rules))/;

const search = {
  detailedView: true,
  _render: (text, page, markdown) =>
    NOT_SEARCHED.test(page.relativePath) ? '' : markdown.render(text, page),
  miniSearch: {
    // These functions are sent to the browser as text, so they can use nothing around them.
    options: {
      processTerm: (word) =>
        /^(an?|the|in|of|to|with|and|how|do|i)$/i.test(word)
          ? null
          : word.toLowerCase().replace(/^(next|node)js$/, '$1'),
    },
    searchOptions: {
      boostDocument: (id) => (id.includes('/developers/') ? 3 : id.includes('/operators/') ? 2 : 1),
    },
  },
};

export default {
  title: 'Holdfast',
  description: SUMMARY,
  base: BASE,
  srcDir: STAGE,
  outDir: OUTPUT,
  metaChunk: true,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  // The pages are written for GitHub: `<name>` and braces are text, and anchors have its names.
  markdown: {
    html: false,
    linkify: false,
    attrs: { disable: true },
    anchor: { slugify: slug },
    config(markdown) {
      const { rules } = markdown.renderer;
      const inlineCode = rules.code_inline;
      rules.code_inline = (...args) => inlineCode(...args).replace('<code', '<code v-pre');
    },
  },
  // The search index is one large file, which loads with the first search.
  vite: { build: { chunkSizeWarningLimit: 3000 } },
  themeConfig: {
    nav: [
      { text: 'Contents', link: '/docs/' },
      { text: 'API', link: '/docs/reference/api' },
      { text: 'llms.txt', link: `${BASE}llms.txt`, target: '_blank' },
    ],
    sidebar: readContents().map((section, i) => ({ ...section, collapsed: i > 0 })),
    outline: [2, 3],
    search: { provider: 'local', options: search },
  },
};
