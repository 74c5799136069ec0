/** Logs the browser in and out, and shows the current user. */
import type { LoginBody, Text, UserView } from './data.ts';
import type { Model } from './model.ts';
import { NoResponse, post, Rejection } from './server.ts';
import { lineText, nameText } from './text.ts';
import { button, draw, find, findAs, h, type Child } from './tree.ts';

export class Login {
  readonly #form = findAs(HTMLFormElement, 'login');
  readonly #user = findAs(HTMLInputElement, 'login-user');
  readonly #password = findAs(HTMLInputElement, 'login-password');
  readonly #submit = findAs(HTMLButtonElement, 'login-submit');

  constructor() {
    this.#form.addEventListener('submit', (event) => {
      event.preventDefault();
      void this.#enter();
    });
  }

  draw({ needsLogin, cluster }: Model): void {
    const isNew = this.#form.hidden && needsLogin;
    this.#form.hidden = !needsLogin;
    if (isNew) this.#user.focus();
    const user = needsLogin ? undefined : cluster?.user;
    draw(find('who'), ...(user === undefined ? [] : whoText(user)));
    find('sees').textContent = user?.sees === undefined ? '' : seesText(user.sees);
  }

  async #enter(): Promise<void> {
    const body: LoginBody = { user: this.#user.value, password: this.#password.value };
    this.#submit.disabled = true;
    this.#showMessage('');
    const problem = await problemOf(post('login', body));
    this.#submit.disabled = false;
    if (problem === '') {
      reloadPage();
      return;
    }
    this.#showMessage(problem);
    this.#password.select();
  }

  #showMessage(text: string): void {
    find('login-hint').textContent = text;
  }
}

function whoText({ name, canLogOut }: UserView): Child[] {
  const leave = button('Log out', () => void logOut(), { class: 'link' });
  const who = h('span', {}, lineText(name));
  return canLogOut ? [who, ' · ', leave] : [who];
}

function seesText(names: readonly Text[]): string {
  return `You see only what you may read: ${names.map(nameText).join(', ')}`;
}

async function logOut(): Promise<void> {
  const problem = await problemOf(post('logout', {}));
  if (problem === '') reloadPage();
  else find('sees').textContent = `You are still logged in: ${problem}`;
}

/** Reloads the page, so that nothing from the previous user stays on it. */
function reloadPage(): void {
  location.reload();
}

/** Why a request failed; '' if it did not. */
async function problemOf(response: Promise<void>): Promise<string> {
  try {
    await response;
    return '';
  } catch (error) {
    if (error instanceof Rejection) return error.message;
    if (error instanceof NoResponse) return 'The node did not respond. Try again.';
    throw error;
  }
}
