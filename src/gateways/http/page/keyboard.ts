/** Single-key shortcuts. They are disabled while the user types in a field. */
import { TABS } from './address.ts';
import type { Model } from './model.ts';
import { findAs } from './tree.ts';

const STEP_MS = 10_000;

interface Parts {
  readonly time: { readonly step: (byMs: number) => void; readonly focus: () => void };
  readonly list: { readonly focus: () => void };
  readonly details: { readonly close: () => void };
}

export function followKeys(model: Model, { time, list, details }: Parts): void {
  const help = findAs(HTMLDialogElement, 'keys');
  const actions: Readonly<Record<string, () => void>> = {
    '/': () => findAs(HTMLInputElement, 'search').select(),
    t: () => time.focus(),
    n: () => model.go({ at: undefined }),
    l: () => list.focus(),
    '[': () => time.step(-STEP_MS),
    ']': () => time.step(STEP_MS),
    '{': () => time.step(-6 * STEP_MS),
    '}': () => time.step(6 * STEP_MS),
    '?': () => help.showModal(),
  };
  document.addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const isOpen = document.querySelector('dialog[open]') !== null;
    if (event.key === 'Escape' && !isOpen) {
      if (isTyping(event.target)) list.focus();
      else details.close();
      return;
    }
    if (isOpen || isTyping(event.target)) return;
    const tab = TABS[Number(event.key) - 1];
    const action = tab === undefined ? actions[event.key] : () => model.openTab(tab);
    if (action === undefined) return;
    event.preventDefault();
    action();
  });
}

function isTyping(target: EventTarget | null): boolean {
  if (target instanceof HTMLTextAreaElement) return true;
  return target instanceof HTMLInputElement && target.type !== 'range';
}
