/** Stores the current view in the URL's fragment, so that a link shows the same view. */
import type { Filter } from './scene.ts';

export interface Route {
  readonly fromMs: number | undefined;
  readonly toMs: number | undefined;
  readonly atMs: number | undefined;
  readonly operation: number | undefined;
  readonly filter: Filter;
}

export function readAddress(hash: string): Route {
  const fields = new URLSearchParams(hash.replace(/^#/, ''));
  const numberOf = (name: string): number | undefined => {
    const text = fields.get(name);
    const value = text === null || text === '' ? NaN : Number(text);
    return Number.isFinite(value) ? value : undefined;
  };
  return {
    fromMs: numberOf('from'),
    toMs: numberOf('to'),
    atMs: numberOf('at'),
    operation: numberOf('op'),
    filter: {
      key: fields.get('key') ?? undefined,
      process: numberOf('process'),
      node: fields.get('node') ?? undefined,
    },
  };
}

export function addressOf(route: Route): string {
  const { filter } = route;
  const fields = new URLSearchParams();
  const put = (name: string, value: string | number | undefined): void => {
    if (value === undefined) return;
    fields.set(name, typeof value === 'number' ? String(Number(value.toFixed(4))) : value);
  };
  put('from', route.fromMs);
  put('to', route.toMs);
  put('at', route.atMs);
  put('op', route.operation);
  put('key', filter.key);
  put('process', filter.process);
  put('node', filter.node);
  return `#${fields.toString()}`;
}
