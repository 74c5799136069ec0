import { find, findAs } from './tree.ts';

/** Asks the question in a dialog, and calls `remove` if the user agrees. */
export function confirmDeletion(question: string, remove: () => void): void {
  const dialog = findAs(HTMLDialogElement, 'confirm');
  find('confirm-text').textContent = question;
  dialog.returnValue = '';
  dialog.addEventListener(
    'close',
    () => {
      if (dialog.returnValue === 'yes') remove();
    },
    { once: true },
  );
  dialog.showModal();
}
