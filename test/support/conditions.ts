/** Lets a test drop the conditions of a built module one at a time. */
import { parseAst } from 'rollup/parseAst';

export interface Condition {
  readonly text: string;
  /** Runs `work` while the condition has a fixed value. */
  readonly without: <T>(work: () => T) => T;
}

interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly operator?: string;
  readonly id?: { readonly name?: string };
}

const shared = globalThis as { droppedCondition?: number | undefined };

function isChain({ type, operator }: SyntaxNode): boolean {
  return type === 'LogicalExpression' && operator !== '??';
}

/** Returns the values that make this part of a node drop out of a chain or a branch. */
function fixedValues(parent: SyntaxNode, part: string, node: SyntaxNode): boolean[] {
  if (isChain(parent)) return node.operator === parent.operator ? [] : [parent.operator === '&&'];
  return part === 'test' ? [true, false] : [];
}

function childrenOf(node: SyntaxNode): (readonly [string, SyntaxNode])[] {
  return Object.entries(node)
    .flatMap(([part, value]) => [value].flat().map((child) => [part, child as SyntaxNode] as const))
    .filter(([, child]) => typeof child?.type === 'string')
    .toSorted(([, a], [, b]) => a.start - b.start);
}

/** Returns the source with a switch around each condition, and appends those to `conditions`. */
export function withSwitches(source: string, conditions: Condition[]): string {
  function around(code: string, value: boolean, text: string): string {
    const id = conditions.length;
    function without<T>(work: () => T): T {
      shared.droppedCondition = id;
      try {
        return work();
      } finally {
        shared.droppedCondition = undefined;
      }
    }
    conditions.push({ text: `${text} = ${value}`, without });
    return `(globalThis.droppedCondition === ${id} ? ${value} : ${code})`;
  }

  function rewrite(node: SyntaxNode, outer: string): string {
    const where = node.type === 'FunctionDeclaration' ? node.id!.name! : outer;
    let code = '';
    let position = node.start;
    for (const [part, child] of childrenOf(node)) {
      // A shorthand property has its name twice.
      if (child.start < position) continue;
      const text = `${where}: ${source.slice(child.start, child.end)}`;
      let inner = rewrite(child, where);
      for (const value of fixedValues(node, part, child)) inner = around(inner, value, text);
      code += source.slice(position, child.start) + inner;
      position = child.end;
    }
    return code + source.slice(position, node.end);
  }

  return rewrite(parseAst(source), '');
}
