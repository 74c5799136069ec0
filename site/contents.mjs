/** Reads the navigation from docs/README.md, so the manual has one list of its pages. */
import { posix } from 'node:path';
import { read, stagedPath } from './pages.mjs';

/** Returns the sections. Each has pages (`text`, `link`) and groups of them (`text`, `items`). */
export function readContents() {
  const [, ...sections] = read('docs/README.md').split(/^## /m);
  return sections.map((section) => {
    const [text, ...lines] = section.split('\n');
    return { text, items: lines.flatMap(itemsOf) };
  });
}

/** A line that begins with a label, such as `- Jobs:`, is a group. */
function itemsOf(line) {
  const items = Array.from(line.matchAll(/\[(.+?)\]\((.+?)\)/g), ([, name, target]) => {
    const path = posix.join('docs', target);
    const title = /^# (.*)/m.exec(read(path))[1];
    // A bare version means nothing outside its sentence.
    const text = /^\d/.test(name) ? title : name.replace(/^(?!etcd|systemd)./, upperCase);
    return { text, title, link: `/${stagedPath(path)}` };
  });
  const label = /^(?:- |\*\*)([\w ]+):/.exec(line)?.[1];
  return label && items.length > 1 ? [{ text: label, items }] : items;
}

const upperCase = (letter) => letter.toUpperCase();
