/**
 * Generates the mutants of a built file. Each has *probes*: calls around parts of the unchanged
 * code, which record whether a run would have computed anything else with the mutant.
 */
import { createHash } from 'node:crypto';
import { parseAst } from 'rollup/parseAst';

const BOUNDARIES = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' };
/** Assertions hold in correct code, and a constructor cannot run without `super`. */
const KEPT_CALLS = /^(invariant|unreachable|super)\(/;

export function hashOf(...parts) {
  return createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 10);
}

/** Returns the mutants. An id depends on the text of its line, so it outlasts edits elsewhere. */
export function mutantsOf(file, source) {
  const textOf = (node) => source.slice(node.start, node.end);
  const occurrences = new Map();
  return [...changesIn(parseAst(source), textOf)].map(({ node, ...change }) => {
    const { start, end } = node;
    const before = source.slice(0, start).split('\n');
    const key = hashOf(file, before.at(-1).trim(), textOf(node), change.replacement);
    occurrences.set(key, (occurrences.get(key) ?? 0) + 1);
    const id = hashOf(key, occurrences.get(key));
    return { id, file, line: before.length, start, end, text: textOf(node), ...change };
  });
}

export function mutated(source, { start, end, replacement }) {
  return source.slice(0, start) + replacement + source.slice(end);
}

/** Returns the source with the probes of these mutants, which `preload.mjs` implements. */
export function withProbes(source, mutants) {
  const insertions = mutants.flatMap(({ number, probes }) =>
    probes.flatMap(({ name, node: { start, end, type } }) => {
      const call = `mutantProbes.${name}(${number}`;
      const [open, close] = type.endsWith('Statement') ? [`{${call});`, '}'] : [`${call},`, ')'];
      // At one position, inner parts close first, and then outer parts open first.
      return [
        { at: start, order: end, text: open },
        { at: end, order: source.length + 1 + start, text: close },
      ];
    }),
  );
  let result = '';
  let done = 0;
  for (const { at, text } of insertions.toSorted((a, b) => a.at - b.at || b.order - a.order)) {
    result += source.slice(done, at) + text;
    done = at;
  }
  return result + source.slice(done);
}

function* changesIn(node, textOf) {
  if (node.type === 'ExpressionStatement' && KEPT_CALLS.test(textOf(node))) return;
  yield* changesOf(node, textOf);
  for (const child of Object.values(node).flat()) {
    if (typeof child?.type === 'string') yield* changesIn(child, textOf);
  }
}

function changesOf(node, textOf) {
  // The condition is still evaluated, so that its side effects stay.
  const forced = (part, value) => ({
    kind: `always ${value}`,
    node: part,
    replacement: `(${textOf(part)}, ${value})`,
    probes: [{ name: value ? 'falsy' : 'truthy', node: part }],
  });
  const reached = [{ name: 'reached', node }];
  const dropped = { kind: 'dropped', node, replacement: ';', probes: reached };
  switch (node.type) {
    case 'IfStatement':
    case 'ConditionalExpression':
      return [forced(node.test, true), forced(node.test, false)];
    case 'LogicalExpression':
      if (node.operator === '??') return [];
      return [node.left, node.right]
        .filter((part) => part.operator !== node.operator)
        .map((part) => forced(part, node.operator === '&&'));
    case 'BinaryExpression': {
      const { left, right } = node;
      const operator = BOUNDARIES[node.operator];
      if (operator === undefined) return [];
      const probes = [
        { name: 'left', node: left },
        { name: 'equalsLeft', node: right },
      ];
      const replacement = `(${textOf(left)}) ${operator} (${textOf(right)})`;
      return [{ kind: `with ${operator}`, node, replacement, probes }];
    }
    case 'CallExpression':
      if (!/^Math\.(min|max)$/.test(textOf(node.callee)) || node.arguments.length !== 2) return [];
      return node.arguments.map((part, at) => {
        const replacement = `(${textOf(part)})`;
        return { kind: `only argument ${at + 1}`, node, replacement, probes: reached };
      });
    case 'ExpressionStatement':
    case 'ContinueStatement':
      return [dropped];
    case 'ReturnStatement':
      return node.argument === null ? [dropped] : [];
    default:
      return [];
  }
}
