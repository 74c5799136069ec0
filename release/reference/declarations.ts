/**
 * Public declarations of the package in a readable form: without private parts and hidden base
 * types.
 */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import {
  isClassDeclaration,
  isFunctionDeclaration,
  isHeritageClause,
  isIdentifier,
  isIndexedAccessTypeNode,
  isInterfaceDeclaration,
  isPropertyDeclaration,
  isPrivateIdentifier,
  isSourceFile,
  isVariableDeclaration,
  type InterfaceDeclaration,
  type Node,
} from 'typescript/ast';
import {
  SymbolFlags,
  TypeFormatFlags,
  type Checker,
  type Project,
  type Symbol,
} from 'typescript/sync';

export type Kind = 'class' | 'function' | 'value' | 'type';

/** One declared name: its comment and its declaration, as TypeScript prints it. */
export interface Declared {
  readonly name: string;
  readonly kind: Kind;
  /** The source file that declares it. */
  readonly path: string;
  /** The doc comment without its stars. */
  readonly comment: string;
  readonly code: string;
  /** Other declarations of the package that this one names. */
  readonly uses: readonly Declared[];
}

/** The text of a doc comment, without its stars. */
export function commentText(comment: string): string {
  return comment
    .replaceAll(/^\/\*\*\s?|\s*\*\/$/g, '')
    .replaceAll(/^[ \t]*\* ?/gm, '')
    .trim();
}

/** A replacement for part of a declaration's text. */
interface Edit {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

export class DeclarationReader {
  readonly #project: Project;
  readonly #checker: Checker;
  readonly #known = new Map<number, Declared>();
  /** Names that programs can import, which declarations may therefore mention. */
  readonly #exported: ReadonlySet<number>;

  /** @param paths the modules whose exports are public */
  constructor(project: Project, paths: readonly string[]) {
    this.#project = project;
    this.#checker = project.checker;
    this.#exported = new Set(paths.flatMap((path) => this.#symbolsOf(path).map(({ id }) => id)));
  }

  exportsOf(path: string): Declared[] {
    return this.#symbolsOf(path).map((symbol) => this.#declared(symbol));
  }

  #symbolsOf(path: string): Symbol[] {
    return [...exportedSymbols(this.#project, path).values()];
  }

  #declared(symbol: Symbol): Declared {
    const known = this.#known.get(symbol.id);
    if (known !== undefined) return known;
    const own = nodesOf(symbol);
    const [first] = own;
    if (first === undefined) throw new Error(`${symbol.name} has no declaration`);
    // `start` in `Holdfast.start` is a function that the package does not export by its own name.
    const functions = this.#namesIn(own.filter(isVariableDeclaration), false)
      .filter(({ id }) => !this.#exported.has(id))
      .flatMap((one) => nodesOf(one).filter(isFunctionDeclaration));
    const nodes = [...own, ...functions].map(statementOf);
    const uses: Declared[] = [];
    const declared: Declared = {
      name: symbol.name,
      kind: kindOf(first),
      path: sourceOf(first.getSourceFile().fileName),
      comment: nodes.map(commentOf).filter(Boolean).join('\n\n'),
      code: nodes.map((node) => this.#codeOf(node)).join('\n'),
      uses,
    };
    this.#known.set(symbol.id, declared);
    for (const one of this.#namesIn(nodes, true)) {
      const isShown = nodesOf(one).some((node) => nodes.includes(statementOf(node)));
      if (!isShown) uses.push(this.#declared(one));
    }
    return declared;
  }

  /** Symbols of the package that these nodes name, after the edits to their text. */
  #namesIn(nodes: readonly Node[], isShown: boolean): Symbol[] {
    const names: Node[] = [];
    const visit = (node: Node): void => {
      if (isShown && this.#isReplaced(node)) this.#membersOf(node).forEach(visit);
      else if (isIdentifier(node)) names.push(node);
      else node.forEachChild(visit);
    };
    nodes.forEach(visit);
    const found = new Map<number, Symbol>();
    for (const symbol of this.#checker.getSymbolAtLocation(names)) {
      if (symbol === undefined) continue;
      const target = targetOf(this.#checker, symbol);
      if (isTopLevel(target)) found.set(target.id, target);
    }
    return [...found.values()];
  }

  #isHidden(node: Node): boolean {
    return this.#namesIn([node], false).some(({ id }) => !this.#exported.has(id));
  }

  #isReplaced(node: Node): boolean {
    const isBase = isHeritageClause(node.parent) && isInterfaceDeclaration(node.parent.parent);
    return (isBase || isIndexedAccessTypeNode(node)) && this.#isHidden(node);
  }

  #codeOf(statement: Node): string {
    const edits: Edit[] = [];
    const visit = (node: Node): void => {
      if (isPropertyDeclaration(node) && isPrivateIdentifier(node.name)) {
        edits.push({ from: node.getStart(), to: node.end, text: '' });
      } else if (isIndexedAccessTypeNode(node) && this.#isReplaced(node)) {
        // A union before `[]` needs the parentheses. The formatter removes those that are needless.
        edits.push({ from: node.getStart(), to: node.end, text: `(${this.#typeText(node)})` });
      } else if (isInterfaceDeclaration(node)) {
        edits.push(...this.#basesResolved(node));
        node.members.forEach(visit);
      } else {
        node.forEachChild(visit);
      }
    };
    visit(statement);
    return edited(statement, edits);
  }

  #typeText(node: Node): string {
    const type = this.#checker.getTypeAtLocation(node);
    return type === undefined
      ? node.getText()
      : this.#checker.typeToString(type, undefined, TypeFormatFlags.NoTruncation);
  }

  /** Copies members from base types that are not exported into the interface itself. */
  #basesResolved(node: InterfaceDeclaration): Edit[] {
    const clause = node.heritageClauses?.[0];
    if (clause === undefined) return [];
    const hidden = clause.types.filter((type) => this.#isReplaced(type));
    if (hidden.length === 0) return [];
    const kept = clause.types
      .filter((type) => !hidden.includes(type))
      .map((type) => type.getText());
    const members = hidden
      .flatMap((type) => this.#membersOf(type))
      .map((member) => this.#codeOf(member));
    const bases = kept.length === 0 ? '' : `extends ${kept.join(', ')}`;
    const text = `${bases} {\n${members.join('\n')}`;
    const brace = node.getText().indexOf('{', clause.end - node.getStart()) + node.getStart();
    return [{ from: clause.getStart(), to: brace + 1, text }];
  }

  /** The nodes that declare the properties of a type. */
  #membersOf(node: Node): Node[] {
    const type = this.#checker.getTypeAtLocation(node);
    if (type === undefined || isIndexedAccessTypeNode(node)) return [];
    return this.#checker.getPropertiesOfType(type).flatMap(nodesOf);
  }
}

/** What a module exports, by the names under which programs import it. */
export function exportedSymbols({ program, checker }: Project, path: string): Map<string, Symbol> {
  const file = program.getSourceFile(path);
  const module = file && checker.getSymbolAtLocation(file);
  if (module === undefined) throw new Error(`${path} is no module: is the tree built?`);
  const symbols = checker.getExportsOfModule(module);
  return new Map(symbols.map((symbol) => [symbol.name, targetOf(checker, symbol)]));
}

function targetOf(checker: Checker, symbol: Symbol): Symbol {
  const isAlias = (symbol.flags & SymbolFlags.Alias) !== 0;
  return isAlias ? checker.getAliasedSymbol(symbol) : symbol;
}

function nodesOf(symbol: Symbol): Node[] {
  return symbol.declarations.flatMap((handle) => handle.resolve() ?? []);
}

/**
 * Whether a module of the package declares the symbol at its top level. Parameters, members, and
 * names from Node or zod do not count.
 */
function isTopLevel(symbol: Symbol): boolean {
  const [first] = nodesOf(symbol);
  if (first === undefined || /node_modules|^bundled:/.test(first.getSourceFile().fileName)) {
    return false;
  }
  return isSourceFile(statementOf(first).parent) && !isSourceFile(first);
}

/** The whole statement of a variable, which holds its comment and keywords. */
function statementOf(node: Node): Node {
  return isVariableDeclaration(node) ? node.parent.parent : node;
}

function kindOf(node: Node): Kind {
  if (isClassDeclaration(node)) return 'class';
  if (isFunctionDeclaration(node)) return 'function';
  return isVariableDeclaration(node) ? 'value' : 'type';
}

function commentOf(node: Node): string {
  const comment = node.jsDoc?.at(-1);
  if (comment === undefined || isOfFile(node, comment)) return '';
  return commentText(comment.getText());
}

/**
 * Whether the comment describes the file. In the source, such a comment is followed by imports or
 * an empty line. The compiler removes both, so that the comment seems to describe the first
 * statement.
 */
function isOfFile(node: Node, comment: Node): boolean {
  const { text, fileName } = node.getSourceFile();
  if (!text.startsWith(comment.getText())) return false;
  const source = readFileSync(sourceOf(fileName), 'utf8');
  return /^\/\*\*[\s\S]*?\*\/(\s*import\b|\s*\n\s*\n)/.test(source);
}

/** The source file of compiled declarations. */
export function sourceOf(declarations: string): string {
  return relative('dist', declarations).replace(/\.d\.ts$/, '.ts');
}

/** The declaration with its members' comments; a member's own comment belongs to it. */
function edited(node: Node, edits: readonly Edit[]): string {
  const isMember = !isSourceFile(node.parent);
  const start = node.getStart(undefined, isMember);
  let text = node.getSourceFile().text.slice(start, node.end);
  for (const { from, to, text: other } of edits.toSorted((a, b) => b.from - a.from)) {
    text = text.slice(0, from - start) + other + text.slice(to - start);
  }
  return text;
}
