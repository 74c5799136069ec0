import { find, findAs } from './tree.ts';

interface Question {
  readonly question: string;
  readonly warning?: string;
  /** The label of the button that agrees. */
  readonly action: string;
  readonly asksReason?: boolean;
}

/** Asks the question in a dialog, and calls `act` if the user agrees. */
export function askFirst(
  { question, warning = '', action, asksReason = false }: Question,
  act: (reason: string) => void,
): void {
  const dialog = findAs(HTMLDialogElement, 'confirm');
  const reason = findAs(HTMLInputElement, 'reason');
  find('confirm-text').textContent = question;
  find('confirm-warning').textContent = warning;
  find('confirm-action').textContent = action;
  find('confirm-reason').hidden = !asksReason;
  reason.value = '';
  dialog.returnValue = '';
  dialog.addEventListener(
    'close',
    () => {
      if (dialog.returnValue === 'yes') act(reason.value);
    },
    { once: true },
  );
  dialog.showModal();
}
