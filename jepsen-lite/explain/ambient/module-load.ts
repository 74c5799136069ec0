/**
 * Detects the ambient inputs, such as the clock or the environment, that a user's modules read
 * while they load.
 */
import { USUAL, WatchedCall, type Use } from './watched-call.ts';

export interface Loaded<T> {
  readonly value: T;
  /** The first use of each input, except for those of libraries and those for logging. */
  readonly uses: readonly Use[];
}

/** @param load imports the modules while the patches are in place */
export async function watchLoad<T>(load: () => Promise<T>): Promise<Loaded<T>> {
  const call = new WatchedCall('a module', USUAL);
  const value = await call.run(load).finally(() => (call.isListening = false));
  const own = call.uses.filter(({ text, isAside }) => {
    return !isAside && text.startsWith('a module') && !/ through |node_modules\//.test(text);
  });
  const isFirst = (use: Use): boolean => own.find(({ name }) => name === use.name) === use;
  return { value, uses: own.filter(isFirst) };
}
