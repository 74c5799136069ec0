/** The message of any thrown value, for a log line or another error. Never throws. */
export function messageOf(error: unknown): string {
  try {
    return textOf(error instanceof Error ? error.message : error);
  } catch {
    // Keep this exact text: release 0.3.0 rejects a command with it when a machine's exception
    // cannot be converted to a string.
    return 'Cannot convert object to primitive value';
  }
}

/**
 * Returns `String(value)`, without its recursion into nested arrays. The text may become replicated
 * state, so it must not depend on how much stack a replica has left.
 */
function textOf(value: unknown): string {
  if (!isPlainArray(value)) return String(value);
  const path = [{ items: value, next: 0 }];
  const entered = new Set<unknown>([value]);
  let text = '';
  for (let last = path.at(-1); last !== undefined; last = path.at(-1)) {
    if (last.next === last.items.length) {
      entered.delete(path.pop()!.items);
      continue;
    }
    if (last.next > 0) text += ',';
    const item = last.items[last.next++];
    if (!isPlainArray(item)) text += [item].join();
    else if (!entered.has(item)) {
      entered.add(item);
      path.push({ items: item, next: 0 });
    }
  }
  return text;
}

function isPlainArray(value: unknown): value is readonly unknown[] {
  return Array.isArray(value) && value.toString === Array.prototype.toString;
}
