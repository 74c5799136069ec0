/**
 * Every code block of the manual is right: programs compile, command lines are taken, JSON parses.
 *
 * Blocks are marked `js`, `ts`, `sh`, `json`, or with another word, like `text`, for plain text.
 * A program is a module. It may use `registry`, `node` and `client`, and what a hidden comment
 * before it declares: `<!-- declare function ship(item: string): void; -->`. One whose first line
 * is its file's name (`// counter.js`) can be imported by others of its page. A `js` program is
 * run when a `text` block follows and the line before that ends with "prints:".
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';
import { commandFaults } from './command-lines.ts';
import { inPackage, typeFaults } from './compile.ts';
import { linkFaults } from './links.ts';
import { blocksOf, manualPages, type Block } from './pages.ts';
import { shellCommands } from './shell.ts';
import { withoutTimingWarnings } from './timing-warnings.ts';

const run = promisify(execFile);
const RUN_LIMIT_MS = 30_000;
/** Aliases of these languages. No test would check a block that is marked with one. */
const ALIASES = /^(?:|javascript|mjs|typescript|mts|bash|shell|console|zsh)$/;

const blocks = manualPages().flatMap(blocksOf);
const ofLanguage = (...languages: string[]): Block[] =>
  blocks.filter(({ language }) => languages.includes(language));

test('every block says what it is', () => {
  const faults = blocks
    .filter(({ language }) => ALIASES.test(language))
    .map(
      ({ page, line, language }) => `${page}:${line - 1}: '${language}' is not js, ts, sh, text`,
    );
  assert.deepEqual(faults, []);
});

const example = (language: string, text: string, line: number): Block => {
  return { page: 'a page', line, language, text, declarations: '', caption: '' };
};
const MISTAKE = "await registry.put('a', 'b', { tll: '5s' });\n";
const WRONG = [
  example('js', `// own.mjs\nexport const double = (one) => one * 2;\n${MISTAKE}`, 10),
  example('ts', "import { double } from './own.mjs';\ndouble(1, 2);\n", 20),
  example('ts', "import { Holdfist } from 'holdfast';\n", 30),
];
// All in one run of the compiler, which takes a second.
const compiled = inPackage((directory) =>
  typeFaults(directory, [...ofLanguage('js', 'ts'), ...WRONG]),
);
const isOfWrong = (fault: string): boolean => fault.startsWith('a page:');

test('every program compiles', async () => {
  assert.deepEqual(
    (await compiled).filter((fault) => !isOfWrong(fault)),
    [],
  );
});

test('a wrong name, option or type is reported with its page and line', async () => {
  const faults = (await compiled).filter(isOfWrong).toSorted();
  const wanted = [
    /^a page:12: .*'tll' does not exist in type 'PutOptions'/,
    /^a page:21: .*Expected 1 arguments, but got 2/,
    /^a page:30: .*no exported member named 'Holdfist'/,
  ];
  assert.equal(faults.length, wanted.length, faults.join('\n'));
  for (const [i, pattern] of wanted.entries()) assert.match(faults[i] ?? '', pattern);
});

test('every command line is one that its program takes', async () => {
  assert.deepEqual(await commandFaults(ofLanguage('sh')), []);
});

test('every link leads to a page, and to a heading that is there', () => {
  const topPages = readdirSync('.').filter((name) => name.endsWith('.md'));
  assert.deepEqual([...new Set([...topPages, ...manualPages()])].flatMap(linkFaults), []);
});

test('every piece of JSON parses', () => {
  for (const { page, line, text } of ofLanguage('json')) {
    assert.doesNotThrow(() => JSON.parse(text), `${page}:${line}`);
  }
});

test('programs of the manual that are run in one folder have separate data', () => {
  const pagesOf = new Map<string, string[]>();
  for (const { page, line, text } of ofLanguage('js', 'text')) {
    if (page.startsWith('docs/reference/')) continue; // fragments, not run in sequence
    // A program that copies a store takes it `from` another program on purpose.
    const places = /(?:(?<!from = )new \w+Store\(.*?|\bdata: )['`]([^/].*?)['`]/g;
    for (const [, path = ''] of text.matchAll(places)) {
      const location = path.replace('${id}', 'a');
      pagesOf.set(location, [...(pagesOf.get(location) ?? []), `${page}:${line}`]);
    }
  }
  assert.ok(pagesOf.has('data/a'), 'the programs of the manual have stores');
  const shared = [...pagesOf].filter(([, pages]) => pages.length > 1);
  assert.deepEqual(shared, []);
});

const shown = blocks.flatMap((output, i) => {
  const program = blocks.slice(0, i).findLast(({ language }) => language !== 'ini');
  const isOutput = output.language === 'text' && output.caption.endsWith('prints:');
  return isOutput && program?.language === 'js' && program.page === output.page
    ? [{ program, output }]
    : [];
});

describe('what a page says is printed', { concurrency: 3 }, () => {
  for (const { program, output } of shown) {
    test(`by the program of ${program.page}:${program.line}`, async () => {
      await inPackage(async (directory) => {
        const file = join(directory, 'program.js');
        writeFileSync(file, program.text);
        const service = {
          HOLDFAST_DISCOVER: 'local',
          HOLDFAST_DATA: 'own',
          HOLDFAST_LOG_LEVEL: 'warn',
        };
        const options = {
          cwd: directory,
          env: { ...process.env, ...service },
          timeout: RUN_LIMIT_MS,
        };
        const { stdout, stderr } = await run(process.execPath, [file], options);
        assert.equal(withoutTimingWarnings(stderr), '');
        assert.equal(stdout, output.text);
      });
    });
  }
});

test('a wrong command line is reported with its page and line', async () => {
  const script = `holdfast put one two --ttl 5s
holdfast put one
A=b holdfast get "$A" --tll 5s
npm run -s nonsense
npm run example nonsense
jepsen-lite simulate --seed 5
holdfast lock jobs -- holdfast nonsense
`;
  const faults = await commandFaults([example('sh', script, 10)]);
  const wanted = [
    /^a page:11: .*missing required argument 'value'/,
    /^a page:12: .*unknown option '--tll'/,
    /^a page:13: package.json has no script 'nonsense'$/,
    /^a page:14: there is no example 'nonsense'$/,
    /^a page:15: .*unknown option '--seed'/,
    /^a page:16: .*unknown command 'nonsense'/,
  ];
  assert.equal(faults.length, wanted.length, faults.join('\n'));
  for (const [i, pattern] of wanted.entries()) assert.match(faults[i] ?? '', pattern);
});

test('shell scripts are read as a shell reads them', () => {
  const script = `A="x y"  # not a command
npx holdfast put k 'a b' \\
  --ttl 5s < file | wc -l
export B=1 && run $A "$A" \${B} "\\$A" $C#
eval "$(holdfast lock $A)"; (cd here & there 2>&1)`;
  assert.deepEqual(
    shellCommands(script).map(({ line, words }) => [line, ...words]),
    [
      [1, 'holdfast', 'put', 'k', 'a b', '--ttl', '5s'],
      [2, 'wc', '-l'],
      [3, 'run', 'x', 'y', 'x y', '1', '$A', '$C#'],
      [4, 'holdfast', 'lock', 'x', 'y'],
      [4, '$()'],
      [4, 'cd', 'here'],
      [4, 'there'],
    ],
  );
});
