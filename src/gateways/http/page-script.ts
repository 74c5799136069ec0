/**
 * Builds a page's script from its compiled modules. Each module becomes a function that returns its
 * exports, and comes after the modules that it imports. The page therefore needs no loader and no
 * second file.
 */
import { readFileSync } from 'node:fs';

const IMPORT = /^import \{ ([^}]*) \} from '([^']+)';\n/gm;
const EXPORT = /^export (?=(?:const|(?:async )?function|class) (\w+))/gm;

interface Module {
  readonly name: string;
  readonly text: string;
}

/**
 * The script of the page whose first compiled module is `entry`.
 * @throws Error for a module whose syntax is not supported here
 */
export function pageScript(entry: URL): string {
  const modules = new Map<string, Module>();
  add(entry, modules, []);
  const text = [...modules.values()].map((one) => one.text).join('');
  // Anywhere in an inline script, `</script` would end it and `<!--` could hide its end.
  if (/<\/script|<!--/i.test(text)) throw new Error('the script of the page must not hold markup');
  return `'use strict';\n${text}`;
}

function add(url: URL, modules: Map<string, Module>, above: readonly string[]): Module {
  const known = modules.get(url.href);
  if (known !== undefined) return known;
  if (above.includes(url.href)) throw new Error(`${url.pathname} imports itself, through others`);
  const source = readFileSync(url, 'utf8').replace(/^\/\/# sourceMappingURL=.*\n?/gm, '');
  const body = source.replace(IMPORT, (_, names: string, path: string) => {
    const from = add(new URL(path, url), modules, [...above, url.href]);
    return `const { ${names.replaceAll(' as ', ': ')} } = ${from.name};\n`;
  });
  const names = [...body.matchAll(EXPORT)].map((match) => match[1]!);
  const plain = body.replace(EXPORT, '').replace(/^export \{\};\n?/m, '');
  const left = /^(?:import|export)\b.*$/m.exec(plain);
  if (left !== null) throw new Error(`${url.pathname}: cannot be inlined: ${left[0]}`);
  const name = `module${modules.size}`;
  const text = `const ${name} = (() => {\n${plain}return { ${names.join(', ')} };\n})();\n`;
  const module = { name, text };
  modules.set(url.href, module);
  return module;
}
