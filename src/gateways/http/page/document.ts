/** The live page before its script has run. It holds no data. */
import { DETAILS_STYLES } from './styles-details.ts';
import { LIST_STYLES } from './styles-list.ts';
import { OVERVIEW_STYLES } from './styles-overview.ts';
import { THEME } from './theme.ts';

export const STYLES: string = THEME + OVERVIEW_STYLES + LIST_STYLES + DETAILS_STYLES;

const SHAPES =
  '<rect width="16" height="16" rx="4" fill="#2f64b5"/>' +
  '<path d="M5 4v8M11 4v8M5 8h6" stroke="#fff" stroke-width="2"/>';
const SVG = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16">${SHAPES}</svg>`;
const ICON = `data:image/svg+xml,${encodeURIComponent(SVG)}`;

const SHORTCUTS: readonly (readonly [keys: string, what: string])[] = [
  ['1 2 3 4 5 6', 'locks, sessions, keys, changes, machines, jobs'],
  ['/', 'search'],
  ['l', 'go to the list; then ↑ ↓ Page Up, Page Down, Home, End, and Enter to open'],
  ['Esc', 'leave a field, close the details'],
  ['t', 'type a time, such as 03:12 or 5 min ago'],
  ['[ ]', '10 s back, forward; with Shift a minute'],
  ['n', 'back to now'],
  ['?', 'this help'],
];

const tabs = ['Locks', 'Sessions', 'Keys', 'Changes', 'Machines', 'Jobs']
  .map((name) => {
    const attributes = `role="tab" id="tab-${name.toLowerCase()}" aria-controls="list"`;
    return `<button type="button" ${attributes}>${name}</button>`;
  })
  .join('');

const shortcuts = SHORTCUTS.map(([keys, what]) => {
  const marks = keys.split(' ').map((key) => `<kbd>${key}</kbd>`);
  return `<dt>${marks.join(' ')}</dt><dd>${what}</dd>`;
}).join('');

/** The columns of the node table. Narrow screens hide those with the class `wide`. */
const NODE_COLUMNS: readonly (readonly [name: string, className: string])[] = [
  ['Node', ''],
  ['Role', ''],
  ['Term', 'number wide'],
  ['Applied', 'number'],
  ['Behind', 'number'],
  ['State', 'number wide'],
  ['Store', 'wide'],
];
const REPLICA_COLUMNS: typeof NODE_COLUMNS = [
  ['Replica', ''],
  ['Role', ''],
  ['Zone', ''],
  ['State', ''],
];
const MACHINE_COLUMNS: typeof NODE_COLUMNS = [
  ['State machine', ''],
  ['Version', 'number'],
  ['Size', 'number'],
  ['Timers', 'number'],
];

function headOf(columns: typeof NODE_COLUMNS): string {
  const cells = columns.map(
    ([name, className]) => `<th scope="col" class="${className}">${name}</th>`,
  );
  return `<thead><tr>${cells.join('')}</tr></thead>`;
}

export const BODY: string = `
<header class="top">
  <p class="eyebrow"><span id="eyebrow">Holdfast</span><span id="who" class="who"></span>
    <button type="button" id="show-keys" aria-label="Keyboard shortcuts">?</button></p>
  <h1><span id="lamp" class="lamp warn"></span>
    <span id="title" role="status">Connecting …</span></h1>
  <p id="sentence" class="sentence"></p>
  <p id="sees" class="more" role="status"></p>
  <form id="login" class="login" aria-label="Log in" hidden>
    <label>User <input type="text" id="login-user" autocomplete="username" autocapitalize="none"
        spellcheck="false" required /></label>
    <label>Password <input type="password" id="login-password" autocomplete="current-password"
        required /></label>
    <button type="submit" id="login-submit" class="strong">Log in</button>
    <p id="login-hint" class="problem" role="alert"></p>
  </form>
  <ul id="notes" class="notes" aria-label="Needs attention"></ul>
</header>
<main>
  <noscript><p class="sentence">
    This page is drawn by a script, which this browser does not run.</p></noscript>
  <div class="overview">
    <section id="members" class="panel nodes" aria-label="Nodes">
      <table>${headOf(NODE_COLUMNS)}<tbody id="nodes"></tbody></table>
      <table id="machines" hidden>${headOf(MACHINE_COLUMNS)}
        <tbody id="machine-rows"></tbody></table>
    </section>
    <section class="panel" aria-label="Figures of the last ten minutes">
      <dl id="figures" class="figures"></dl>
      <div id="replicas" class="nodes" tabindex="0" hidden>
        <table aria-label="Replicas">${headOf(REPLICA_COLUMNS)}
          <tbody id="replica-rows"></tbody></table>
      </div>
    </section>
  </div>
  <div id="bar" class="bar">
    <form id="time" class="time" aria-label="Time">
      <span class="past-scale">
        <span id="writes" class="writes"></span>
        <input type="range" id="slider" step="1000" aria-label="Time that is shown" />
        <span class="ends" aria-hidden="true">
          <span id="oldest"></span><span>now</span></span>
      </span>
      <input type="text" id="moment" placeholder="03:12" autocomplete="off" size="9"
        aria-label="Go to a time, such as 03:12 or 5 min ago" aria-describedby="moment-hint" />
      <button type="submit">Go</button>
      <button type="button" id="live">Now</button>
      <span id="moment-hint" class="hint" role="status"></span>
    </form>
    <div class="tools">
      <div id="tabs" class="tabs" role="tablist" aria-label="Lists">${tabs}</div>
      <span id="list-count" class="count" aria-live="off"></span>
      <span class="filters">
        <button type="button" id="waited" aria-pressed="false">Waited for</button>
        <button type="button" id="new">New key</button>
        <input type="search" id="search" aria-label="Search" autocomplete="off"
          spellcheck="false" />
      </span>
    </div>
  </div>
  <div class="workbench">
    <section id="list" class="panel list" role="tabpanel">
      <nav id="folders" class="folders" aria-label="Folder"></nav>
      <div id="grid" class="grid" role="grid" tabindex="0">
        <div role="rowgroup"><div id="columns" class="columns" role="row"></div></div>
        <div id="rows" class="rows" role="rowgroup"></div>
      </div>
      <p id="list-message" class="message" role="status"></p>
    </section>
    <aside id="details" class="panel details" aria-label="Details"></aside>
  </div>
</main>
<dialog id="keys" aria-label="Keyboard shortcuts"><h2>Keys</h2><dl>${shortcuts}</dl>
  <p class="buttons"><button type="button">Close</button></p></dialog>
<dialog id="confirm" aria-labelledby="confirm-text"><h2 id="confirm-text" class="name"></h2>
  <p id="confirm-warning" class="warning"></p>
  <label id="confirm-reason">Reason, for the history
    <input type="text" id="reason" autocomplete="off" /></label>
  <p class="buttons"><button type="button" value="">Keep it</button>
    <button type="button" id="confirm-action" value="yes" class="danger"></button></p></dialog>
<dialog id="new-key" aria-label="New key"><h2>New key</h2>
  <form id="new-form"><input type="text" id="new-name" aria-label="Name" autocomplete="off"
      spellcheck="false" />
    <p class="buttons"><button type="button">Cancel</button>
      <button type="submit" class="strong">Next</button></p></form></dialog>
`;

export const HEAD: string = `<meta charset="utf-8" />
<meta name="viewport" content="width=device-width, initial-scale=1" />
<meta name="color-scheme" content="light dark" />
<meta name="referrer" content="no-referrer" />
<title>Holdfast</title>
<link rel="icon" href="${ICON}" />`;
