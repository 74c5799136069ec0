/** Reads your own planted bugs from a file: a JSON array of mutants. */
import { z } from 'zod';
import { messageOf } from '../../src/base/index.ts';
import { ITEMS, MAX_PER_ITEM, MAX_NODES, type Item, type Plan } from '../exploration/budget.ts';
import { EXTRAS } from '../faults/extras.ts';
import { plainRules } from '../../src/protocol/index.ts';
import type { Mutant } from './mutant.ts';

/** An invalid file, with the first rule that it breaks. */
export class MutantFileError extends Error {
  override readonly name = 'MutantFileError';
}

const edit = { file: z.string().min(1), text: z.string().min(1), replacement: z.string() };

const count = z.int().min(0).max(MAX_PER_ITEM).exactOptional();
const plan: z.ZodType<Plan> = z.strictObject({
  nodes: z.int().min(1).max(MAX_NODES).exactOptional(),
  isEmpty: z.boolean().exactOptional(),
  singleEntries: z.boolean().exactOptional(),
  ...(Object.fromEntries(ITEMS.map((item) => [item, count])) as Record<Item, typeof count>),
});

const mutant: z.ZodType<Mutant> = z.strictObject({
  id: z.string().min(1),
  breaks: z.string().min(1),
  ...edit,
  also: z.array(z.strictObject(edit)).exactOptional(),
  workload: z.string().exactOptional(),
  nodes: z.int().min(1).max(9).exactOptional(),
  extras: z.array(z.enum(EXTRAS)).exactOptional(),
  explored: plan.exactOptional(),
  noticedBy: z
    .strictObject({ type: z.literal('situation'), name: z.string().min(1) })
    .exactOptional(),
});

/** @throws MutantFileError */
export function parseMutants(text: string): readonly Mutant[] {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new MutantFileError(messageOf(error));
  }
  const parsed = z.array(mutant).min(1).safeParse(value, plainRules);
  if (!parsed.success) {
    const { path, message } = parsed.error.issues[0]!;
    throw new MutantFileError(`${path.join('.') || 'the file'}: ${message}`);
  }
  const ids = parsed.data.map(({ id }) => id);
  const twice = ids.find((id, at) => ids.indexOf(id) !== at);
  if (twice !== undefined) throw new MutantFileError(`two planted bugs have the id ${twice}`);
  return parsed.data;
}
