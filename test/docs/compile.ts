/** Type-checks the programs of the manual, all of them in one run of the compiler. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import type { Block } from './pages.ts';

/** What every block may use without declaring it, and packages that only the manual names. */
const PRELUDE = `
declare const node: import('holdfast').HoldfastNode;
declare const client: import('holdfast/client').HoldfastClient;
declare const registry: import('holdfast').Registry;
declare module 'pg';
declare module 'pino';
declare module '@opentelemetry/api';
declare module 'express';
declare module 'express-*';
declare module 'hono';
declare module '@hono/*';
declare module '@nestjs/*';
declare module '$app/env';
declare module '@/lib/start';
declare module '*/shop.mjs';
declare module '#lib/server/shop.js';
declare module '@/lib/shop';
declare module '*/app.module';
declare module '*/shop' {
  export class Shop {
    sendReport(): Promise<void>;
    importOrders(): Promise<void>;
  }
}
declare module '@/lib/holdfast' {
  export const node: import('holdfast').HoldfastService;
}
declare module '#lib/server/holdfast.js' {
  export { node } from '@/lib/holdfast';
}
`;

const SETTINGS = {
  compilerOptions: {
    target: 'ES2022',
    module: 'NodeNext',
    lib: ['ES2023', 'ESNext.Disposable'],
    types: ['node'],
    strict: true,
    noEmit: true,
    allowJs: true,
    experimentalDecorators: true,
    skipLibCheck: true,
  },
};

/** The pages from which newcomers copy programs, also into TypeScript. */
const STRICT = new Set([
  'README.md',
  'docs/developers/tutorials/first-lock.md',
  'docs/developers/tutorials/three-nodes.md',
]);
/** Errors for types that JavaScript cannot declare: of parameters, fields and lookups. */
const UNTYPED = /^error TS70(?:05|06|08|19|31|34|53):/;

/** Works in a new folder whose modules can import the package by its name. */
export async function inPackage<T>(work: (directory: string) => T | Promise<T>): Promise<T> {
  const directory = mkdtempSync(resolve('dist', 'manual-'));
  try {
    return await work(directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The faults found, each with its page and line. */
export function typeFaults(directory: string, blocks: readonly Block[]): string[] {
  const locations = new Map<string, Block>();
  const write = (path: string, text: string, block: Block): void => {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    locations.set(path, block);
  };
  for (const block of blocks) {
    const text = `${block.text}export {};\n`;
    const [name, kind] = nameOf(block);
    const isTaken = locations.has(`types/${name}.${kind}ts`);
    const path = isTaken ? `${name}-${block.line}.${kind}` : `${name}.${kind}`;
    write(`types/${path}ts`, text + block.declarations, block);
    // The compiler rejects type annotations in a JavaScript file; it checks nothing else there.
    if (block.language === 'js') write(`syntax/${path}js`, text, block);
  }
  writeFileSync(join(directory, 'prelude.d.ts'), PRELUDE);
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(SETTINGS));
  let found = compile(directory);
  // After a syntax error in one file, the compiler checks the types of no file.
  const unreadable = found.filter(({ message }) => /^error TS[18]\d{3}:/.test(message));
  if (unreadable.length > 0) {
    for (const { path } of unreadable) rmSync(join(directory, path), { force: true });
    found = [...unreadable, ...compile(directory)];
  }
  const faults = found.flatMap(({ path, line, message }) => {
    const block = locations.get(path);
    if (block === undefined) return [`${path}:${line}: ${message}`];
    if (block.language === 'js' && !STRICT.has(block.page) && UNTYPED.test(message)) return [];
    return [`${block.page}:${block.line + line - 1}: ${message}`];
  });
  return [...new Set(faults)];
}

/** By its first line, `// counter.js`, a program has a name that others of its page import. */
function nameOf({ page, line, text }: Block): [name: string, kind: string] {
  const [, name, kind = ''] = /^\/\/ ([\w.-]+)\.(m?)[jt]s\b/.exec(text) ?? [];
  return [`${page}/${name ?? `line-${line}`}`, kind];
}

interface Diagnostic {
  readonly path: string;
  readonly line: number;
  readonly message: string;
}

function compile(directory: string): Diagnostic[] {
  const manifest = createRequire(import.meta.url).resolve('typescript/package.json');
  const tsc = join(dirname(manifest), 'bin', 'tsc');
  const { stdout, stderr, status } = spawnSync(
    process.execPath,
    [tsc, '--project', directory, '--pretty', 'false'],
    { cwd: directory, encoding: 'utf8' },
  );
  const found = [...stdout.matchAll(/^(\S.*?)\((\d+),\d+\): (error .*(?:\n .*)*)/gm)].map(
    ([, path = '', line, message = '']) => ({ path, line: Number(line), message }),
  );
  if (status !== 0 && found.length === 0)
    throw new Error(`the compiler failed: ${stdout}${stderr}`);
  return found;
}
