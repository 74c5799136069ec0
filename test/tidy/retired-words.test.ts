/** Names and prose use the standard terms of the field, so that a search finds them. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { commentsIn, identifiersIn, stringsIn } from './identifiers.ts';
import { sourceFiles } from './sources.ts';

/** Each retired word with its inflections, and the word to use instead. */
const RETIRED: Readonly<Record<string, string>> = {
  '(un)?answer(s|ed|ing)?': 'response, result, respond',
  'refus(e|es|ed|ing|al|als)': 'reject, rejection, check',
  'found(s|ed|ing|er|ers)': 'bootstrap, initial member',
  'in force': 'active, effective',
  'outlets?': 'sink, writer',
  'examin(e|es|ed|ing|ation|ations)': 'diagnose, diagnostic',
  'visitors?': 'principal, client',
  'strangers?': 'unauthenticated client, outsider',
  'conversations?': 'request handler',
  'take back': 'roll back',
  'judg(e|es|ed|ing|ement)': 'authorize, verify, check',
  '(tell(s|ing)?|(un)?told)': 'send, notify, report',
  'doors?': 'server, listener',
  'needs of': 'required permissions',
};

/** Names with a retired word that stay, by the reason. */
const KEPT_NAMES: Readonly<Record<string, string>> = {
  'public API': 'MachineAnswer applyUnanswered foundingPeers inForce refuseStore tells',
  'alerts of sessions and quotas': 'HoldfastSessionsRefused HoldfastQuotaRefusals',
  'alerts of clients and calls': 'HoldfastClientsRefused HoldfastCallsRefused',
  'tags and codes of protocols': 'treeRefused refusedStream',
  'situations in run records': 'copyRefused frameRefused olderCopyRefused foundedLate',
  'situations of the extra `founding`': 'foundingCut foundingDiskLost foundingRestart',
};

/** Plain words that stay as public names or tags, each only in the paths that match. */
const KEPT_WORDS: Readonly<Record<string, RegExp>> = {
  // The result of `read` of a state machine. Users' mutant files name the paths of `src/raft`.
  answer: /typed-machine|workloads\/|embed\/machine|^examples\/|raft\/answer-order/,
  // Members of the public contract of transports; an extra and counts of `jepsen-lite`.
  founding: /transport|^src\/node\/(bootstrap|members)\/|faults\/extras|^test\//,
  refused: /transport|node\/peer-wiring|simulation\/peer-link|checkers\/rights|^test\//,
  told: /checkers[/-]watch|raft\/told-promises/,
  // The type of a request, and a flag of `npm run test:etcd`.
  examine: /pending-call|request-permissions/,
  judges: /etcd\/conformance\/main/,
};

/** A name or a passage, and the file that has it. */
interface Text {
  readonly path: string;
  readonly text: string;
}

/** The programs in `test/compat` stand for those of users, and never change. */
const EXEMPT = /^test\/(compat\/|tidy\/retired-words)/;
const files = sourceFiles().filter(({ path }) => !EXEMPT.test(path));

const pages = [
  ...readdirSync('.'),
  ...readdirSync('docs', { encoding: 'utf8', recursive: true }).map((path) => `docs/${path}`),
].filter((path) => path.endsWith('.md'));

/** The page with the help of every command. Its code blocks hold prose. */
const HELP_PAGE = 'docs/reference/cli.md';

/** Returns the help texts, without the name `founding` in the list of `--extras`. */
function helpTexts(): string {
  return readFileSync(HELP_PAGE, 'utf8').replace(/^```.*|(?<=faults: )founding/gm, '');
}

/** Returns the lines of a passage, without code, quoted messages and the targets of links. */
function proseIn(path: string, passage: string): Text[] {
  const prose = passage.replace(/```[^]*?```|`[^`]*`|"[^"]*"|\]\([^)]*\)/g, '');
  return prose.split('\n').map((text) => ({ path, text }));
}

/** Strings with a retired word that never change, by their files. */
const KEPT_STRINGS: Readonly<Record<string, RegExp>> = {
  // Messages of earlier releases, which are parsed.
  'src/base/legacy-error-fields.ts': /answer/,
  // Rejections by `apply`, which replicas of all releases must compute alike.
  'src/registry/commands/machines.ts': /^ is in force$/,
  'src/registry/store/dedup-window.ts': /^unacknowledged answers /,
  // The name of a time zone.
  'src/machine/time-zones.ts': /Tell_City/,
  // The mark of a stored record.
  'src/node/bootstrap/bootstrap-agreement.ts': /^founding $/,
  // The usual text of `ECONNREFUSED`.
  'jepsen-lite/replicas/fleet.ts': /^connection refused$/,
  'jepsen-lite/simulation/client-connection.ts': /^connection refused$/,
  // Compiled code that planted bugs patch, with tags in it.
  'jepsen-lite/mutants/election-mutants.ts': /type: 'refused'/,
  'jepsen-lite/mutants/registry-mutants.ts': /verdict.type === 'answered'/,
  'jepsen-lite/mutants/repeat-mutants.ts': /verdict.type === 'answered'/,
};

/** Returns the strings that users may read. One without a space is a tag, a code or a name. */
function messages(): Text[] {
  return files
    .filter(({ path }) => /^(src|adapters|examples|jepsen-lite|bench)\//.test(path))
    .flatMap(({ path, text }) => stringsIn(text).map((one) => ({ path, text: one })))
    .filter(({ path, text }) => text.includes(' ') && KEPT_STRINGS[path]?.test(text) !== true);
}

/** The kinds of text that are checked. Each entry becomes a test. */
const TEXTS: Readonly<Record<string, () => readonly Text[]>> = {
  paths: () => files.map(({ path }) => ({ path, text: path })),
  identifiers: () =>
    files.flatMap(({ path, text }) => [...identifiersIn(text)].map((id) => ({ path, text: id }))),
  comments: () =>
    files.flatMap(({ path, text }) => commentsIn(text).flatMap((one) => proseIn(path, one))),
  strings: messages,
  pages: () => pages.flatMap((path) => proseIn(path, readFileSync(path, 'utf8'))),
  'help texts': () => proseIn(HELP_PAGE, helpTexts()),
};

const kept = new Set(Object.values(KEPT_NAMES).flatMap((names) => names.split(' ')));
const rules = Object.entries(RETIRED).map(([word, instead]) => ({
  pattern: new RegExp(`\\b${word}\\b`),
  instead,
}));
const anyRule = new RegExp(rules.map(({ pattern }) => pattern.source).join('|'));

function wordsOf(text: string): string {
  return text.replace(/(?<=[a-z])(?=[A-Z])|[^A-Za-z]+/g, ' ').toLowerCase();
}

/** Returns what to write instead, if the text has a retired word in any case style. */
function adviceFor({ path, text }: Text): string | undefined {
  if (!anyRule.test(wordsOf(text))) return undefined;
  const isKept = (name: string): boolean =>
    kept.has(name) || (Object.hasOwn(KEPT_WORDS, name) && KEPT_WORDS[name]!.test(path));
  const words = wordsOf(text.replace(/\w+/g, (name) => (isKept(name) ? '' : name)));
  return rules.find(({ pattern }) => pattern.test(words))?.instead;
}

for (const [kind, list] of Object.entries(TEXTS)) {
  test(`${kind} contain no retired word`, () => {
    const faults = list()
      .filter((one) => adviceFor(one) !== undefined)
      .map((one) => `${one.path}: ${one.text} (write: ${adviceFor(one)})`);
    assert.deepEqual(faults, []);
  });
}

test('a retired word is found in every case style, but not within another word', () => {
  for (const text of [
    'lastRefusal',
    'MAX_ANSWER_BYTES',
    'src/in-force.ts',
    'It takes a door.',
    'answer',
  ]) {
    assert.notEqual(adviceFor({ path: 'src/a.ts', text }), undefined, text);
  }
  for (const text of ['notFound', 'ECONNREFUSED', 'joinForced', 'applyUnanswered']) {
    assert.equal(adviceFor({ path: 'src/a.ts', text }), undefined, text);
  }
});

test('identifiers are found in placeholders, and comments not in literals', () => {
  const source = "a(/['`]/, `x ${b({ c: `y ${d}` })} z`, 'w') / e / f; // v\n/* u */ g";
  assert.deepEqual([...identifiersIn(source)], ['a', 'b', 'c', 'd', 'e', 'f', 'g']);
  assert.deepEqual(commentsIn(`'// t' ${source}`), ['// v', '/* u */']);
  assert.deepEqual(stringsIn(source), ['x ', 'y ', '', ' z', 'w']);
});
