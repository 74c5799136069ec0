/** Builds the API's zod schema for a table of settings. */
import { z } from 'zod';
import { mapSettings, type Setting } from '../../base/index.ts';
import { optionsSchema } from '../../protocol/index.ts';

/**
 * Returns the schema of an options object that may hold any of the table's settings. The schema is
 * built lazily.
 */
export function settingSchema(table: Readonly<Record<string, Setting>>): z.ZodType {
  return z.lazy(() => optionsSchema(mapSettings(table, valueSchema)));
}

function valueSchema({ range }: Setting, name: string): z.ZodType {
  if (range === undefined) return z.boolean().optional();
  // `z.number()` rejects `Infinity`, which a range may include.
  return z
    .unknown()
    .superRefine((input, context) => {
      if (typeof input !== 'number') context.addIssue({ code: 'invalid_type', expected: 'number' });
      else if (!range.includes(input)) context.addIssue(`${name} must be ${range.text}`);
    })
    .optional();
}

/** Leaves out the settings that are `undefined`, so that they keep their defaults. */
export function givenSettings<Values>(values: Partial<Values> = {}): Partial<Values> {
  const given = Object.entries(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given) as Partial<Values>;
}
