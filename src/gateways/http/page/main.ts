/** Starts the live page. */
import { TABS } from './address.ts';
import type { Text } from './data.ts';
import { DetailsPanel } from './details-panel.ts';
import { followKeys } from './keyboard.ts';
import { ListView } from './list-view.ts';
import { LISTS } from './lists.ts';
import { Login } from './login.ts';
import { Model, repeat } from './model.ts';
import { drawOverview } from './overview.ts';
import { nameText } from './text.ts';
import { TimeBar } from './time-bar.ts';
import { button, draw, find, findAs, h, type Child } from './tree.ts';

const EACH_SECOND_MS = 1000;
const SLOWLY_MS = 2000;
/** The polling interval while the node does not respond, or rejects requests. */
const OFFLINE_MS = 3000;

const model = new Model();
const time = new TimeBar(model);
const list = new ListView(model);
const details = new DetailsPanel(model);
const login = new Login();

function pause(ms: number): () => number {
  return () => (model.isUnreachable || model.rejection !== '' ? OFFLINE_MS : ms);
}

function hasRegistry(): boolean {
  return model.cluster?.hasOwnMachine !== true && model.cluster?.isSpare !== true;
}

/**
 * Wraps `work` so that it is skipped if the node has no registry, or the user must log in first.
 */
function ofRegistry(work: () => Promise<void>): () => Promise<void> {
  return async () => {
    if (hasRegistry() && !model.needsLogin) await work();
  };
}

repeat(async () => {
  await model.followCluster();
  document.body.classList.toggle('no-registry', !hasRegistry());
  document.body.classList.toggle('spare', model.cluster?.isSpare === true);
  drawOverview(model);
  drawOptionalTabs();
  login.draw(model);
  time.draw();
}, pause(EACH_SECOND_MS));
repeat(
  ofRegistry(() => model.followRegistry()),
  pause(SLOWLY_MS),
);
const followList = repeat(
  ofRegistry(() => list.refresh()),
  pause(SLOWLY_MS),
);
const followDetails = repeat(
  ofRegistry(async () => {
    await Promise.all([details.refresh(), model.route.chosen ?? model.followChanges()]);
    details.draw();
  }),
  pause(EACH_SECOND_MS),
);

const search = findAs(HTMLInputElement, 'search');
search.addEventListener('input', () => model.go({ search: search.value }, 'slide'));
find('waited').addEventListener('click', () => model.go({ isWaited: !model.route.isWaited }));
find('show-keys').addEventListener('click', () => findAs(HTMLDialogElement, 'keys').showModal());
for (const id of ['keys', 'confirm', 'new-key']) {
  const dialog = findAs(HTMLDialogElement, id);
  dialog.addEventListener('click', ({ target }) => {
    if (target === dialog) dialog.close();
    if (target instanceof HTMLButtonElement && target.type === 'button') dialog.close(target.value);
  });
}
const name = findAs(HTMLInputElement, 'new-name');
find('new').addEventListener('click', () => {
  name.value = typeof model.route.prefix === 'string' ? model.route.prefix : '';
  findAs(HTMLDialogElement, 'new-key').showModal();
});
find('new-form').addEventListener('submit', (event) => {
  event.preventDefault();
  findAs(HTMLDialogElement, 'new-key').close();
  if (name.value !== '') details.createKey(name.value);
});

function drawTools(): void {
  const { tab, isWaited, prefix } = model.route;
  for (const one of TABS) {
    const element = find(`tab-${one}`);
    element.setAttribute('aria-selected', String(one === tab));
    element.tabIndex = one === tab ? 0 : -1;
  }
  find('list').setAttribute('aria-labelledby', `tab-${tab}`);
  search.placeholder = LISTS[tab].placeholder;
  drawOptionalTabs();
  document.body.classList.toggle('at-machines', tab === 'machines');
  search.hidden = search.placeholder === '';
  if (search.value !== model.route.search) search.value = model.route.search;
  find('waited').hidden = tab !== 'locks';
  find('waited').setAttribute('aria-pressed', String(isWaited));
  find('new').hidden = tab !== 'keys';
  draw(find('folders'), ...(tab === 'keys' ? foldersOf(prefix) : []));
}

/** Hides the tabs of state machines and of jobs while they have nothing to show. */
function drawOptionalTabs(): void {
  const { cluster, route } = model;
  find('tab-machines').hidden = !cluster?.machines?.length && route.tab !== 'machines';
  find('tab-jobs').hidden = cluster?.queues === undefined && route.tab !== 'jobs';
}

/** Breadcrumb buttons for the folder that is shown. */
function foldersOf(prefix: Text): Child[] {
  const parts = typeof prefix === 'string' ? (prefix.match(/[^/]*\/|[^/]+$/g) ?? []) : [prefix];
  let path = '';
  const steps = parts.map((part) => {
    path += typeof part === 'string' ? part : '';
    const target = typeof part === 'string' ? path : prefix;
    return button(nameText(part), () => model.go({ prefix: target }), { class: 'link' });
  });
  if (steps.length === 0) return [];
  const all = button('All keys', () => model.go({ prefix: '' }), { class: 'link' });
  return [all, h('span', { 'aria-hidden': 'true' }, ' › '), ...steps];
}

for (const tab of TABS) {
  find(`tab-${tab}`).addEventListener('click', () => model.openTab(tab));
}
find('tabs').addEventListener('keydown', ({ key }) => {
  const by = { ArrowRight: 1, ArrowLeft: -1 }[key];
  if (by === undefined) return;
  const shown = TABS.filter((one) => !find(`tab-${one}`).hidden);
  const tab = shown.at((shown.indexOf(model.route.tab) + by) % shown.length)!;
  model.openTab(tab);
  find(`tab-${tab}`).focus();
});
followKeys(model, { time, list, details });
model.onRoute((before) => {
  drawTools();
  followList();
  followDetails();
  const { tab, chosen } = model.route;
  if (before.tab !== tab && chosen === undefined) list.showTop();
  // Closing the details removed the focused button, so move the focus to the list.
  if (before.chosen !== undefined && document.activeElement === document.body) list.focus();
});
model.onWritten(followList);
model.onWritten(followDetails);
model.onChanged(() => details.draw());
drawTools();
