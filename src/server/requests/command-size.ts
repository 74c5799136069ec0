/** How long a command must be allowed to be. The checks of options need it before a node loads. */
import { MIB } from '../../base/index.ts';
import { defaultLimits, type RegistryLimits } from '../../registry/index.ts';

/** The space that a command needs beside its key and value. */
const COMMAND_OVERHEAD_BYTES = 1024;

/** Whether the longest key and value fit in one command. */
export function fitInCommand(
  { maxKeyBytes, maxValueBytes }: Pick<RegistryLimits, 'maxKeyBytes' | 'maxValueBytes'>,
  maxCommandBytes: number,
): boolean {
  return maxKeyBytes + maxValueBytes + COMMAND_OVERHEAD_BYTES <= maxCommandBytes;
}

/** Returns the `maxCommandBytes` that a raised `maxValueBytes` needs, if `given` is too small. */
export function commandBytesFor(
  limits: Partial<RegistryLimits>,
  given: number,
): number | undefined {
  const all = { ...defaultLimits, ...limits };
  if (all.maxValueBytes <= defaultLimits.maxValueBytes || fitInCommand(all, given))
    return undefined;
  return all.maxValueBytes + MIB;
}
