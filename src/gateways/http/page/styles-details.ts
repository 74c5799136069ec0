/** Styles of the panel beside the list, of dialogs, and for narrow screens. */
export const DETAILS_STYLES = `
.details {
  position: sticky;
  top: 104px;
  scroll-margin-top: 104px;
  max-height: calc(100vh - 120px);
  overflow: auto;
  overflow-wrap: anywhere;
}
/* Lets the page scroll until the panel has the whole height of the window. */
.open .workbench {
  min-height: calc(100vh - 120px);
}
.details .close {
  float: right;
  margin-left: 12px;
}
.details .problem:empty,
.unsaved:empty,
.warning:empty {
  display: none;
}
.problem {
  color: var(--fail);
}
.late > .more {
  color: var(--warn-text);
}
.reason {
  font-size: 16px;
  line-height: 1.45;
}
.reason.late {
  padding-left: 12px;
  border-left: 3px solid var(--warn);
}
.facts,
dialog dl {
  display: grid;
  grid-template-columns: max-content minmax(0, 1fr);
  gap: 4px 16px;
}
.facts dt {
  color: var(--muted);
}
.facts:empty {
  display: none;
}
.places li {
  padding: 6px 0;
  border-top: 1px solid var(--line);
}
.places .more,
.recent li > :last-child {
  display: block;
  font-size: 12.5px;
}
.items {
  margin: 8px 0;
}
.items .buttons {
  float: right;
}
.items code {
  font: 12.5px/1.5 var(--mono-font);
}
.items .stack {
  white-space: pre-wrap;
}
.at-machines .details > p {
  margin-top: 8px;
}
@media (min-width: 1000px) {
  .at-machines .workbench {
    grid-template-columns: 440px minmax(0, 1fr);
  }
}
.left {
  display: block;
  height: 4px;
  margin-top: 6px;
  border-radius: 2px;
  background: var(--line);
}
.left i {
  display: block;
  height: 100%;
  border-radius: 2px;
  background: var(--accent);
}
.late .left i {
  background: var(--warn);
}
.recent li {
  display: grid;
  grid-template-columns: 64px minmax(0, 1fr);
  column-gap: 12px;
  padding: 4px 0;
  border-top: 1px solid var(--line);
}
.recent li > :last-child {
  grid-column: 2;
}
.details pre,
.details textarea {
  font: 12.5px/1.5 var(--mono-font);
  white-space: pre-wrap;
}
.details pre {
  max-height: 240px;
  overflow: auto;
  padding: 8px 12px;
  border: 1px solid var(--line);
  border-radius: 6px;
}
.details pre + p {
  margin-top: 12px;
}
.details pre:empty {
  display: none;
}
.details textarea {
  display: block;
  width: 100%;
  margin: 12px 0;
  padding: 8px 12px;
  resize: vertical;
}
.ttl {
  display: flex;
  align-items: center;
  gap: 8px;
}
.ttl input {
  flex: 1;
  min-width: 0;
}
.ttl + .more {
  margin: 4px 0 12px;
  font-size: 12.5px;
}
.places button {
  margin-top: 8px;
}
.unsaved,
.warning,
.notice > * {
  margin-bottom: 12px;
}

dialog {
  width: min(560px, calc(100vw - 32px));
  padding: 24px 28px;
  border: 1px solid var(--line);
  border-radius: 12px;
  background: var(--panel);
  color: var(--ink);
  box-shadow: 0 24px 80px rgb(0 0 0 / 0.3);
}
dialog::backdrop {
  background: rgb(0 0 0 / 0.3);
}
dialog .buttons {
  justify-content: flex-end;
  margin-top: 20px;
}
dialog input {
  width: 100%;
}
.name {
  overflow-wrap: anywhere;
}
kbd {
  font-family: var(--mono-font);
  font-size: 12px;
  padding: 1px 6px;
  border: 1px solid var(--line);
  border-bottom-width: 2px;
  border-radius: 4px;
  white-space: nowrap;
}

.no-registry .bar,
.no-registry .workbench,
.spare #figures,
.spare #members {
  display: none;
}

@media (max-width: 1280px) {
  .overview {
    grid-template-columns: minmax(0, 1fr);
  }
  .workbench {
    grid-template-columns: minmax(0, 1fr) 340px;
  }
}
@media (max-width: 860px) {
  .top,
  main {
    padding-left: 16px;
    padding-right: 16px;
  }
  .panel {
    padding: 12px 16px;
  }
  .list {
    padding: 0;
  }
  .workbench {
    grid-template-columns: minmax(0, 1fr);
  }
  .details {
    display: none;
  }
  .open .details {
    display: block;
    position: fixed;
    inset: 0;
    z-index: 3;
    max-height: none;
    border-radius: 0;
    overscroll-behavior: contain;
  }
  /* Only tabs and search stay at the top. */
  .bar {
    top: -96px;
  }
  .past-scale {
    flex-basis: 100%;
    margin: 0;
  }
  .nodes .wide {
    display: none;
  }
  .figures {
    gap: 12px 16px;
  }
  .figures dd {
    grid-column: 1 / -1;
  }
  .figures dd.more {
    line-height: 16px;
    text-align: left;
  }
  .filters {
    flex-basis: 100%;
  }
  .filters input {
    flex: 1;
  }
  button,
  input {
    font-size: 16px;
    line-height: 24px;
  }
  .grid {
    --row: 64px;
  }
  .grid.locks {
    --row: 80px;
  }
  .columns {
    display: none !important;
  }
  .grid .row {
    grid-template-columns: minmax(0, 1fr) auto !important;
    align-content: center;
    padding: 0 16px;
  }
  .grid .row > * {
    display: none;
    grid-row: 1;
    text-align: left;
  }
  .row > :first-child,
  .locks .row > *,
  .sessions .row > :nth-child(-n + 2),
  .sessions .row > :nth-child(4),
  .keys .row > :nth-child(2),
  .keys .row > :nth-child(4),
  :is(.changes, .jobs) .row > :nth-child(-n + 3) {
    display: block !important;
  }
  .grid .row > :nth-child(2) {
    grid-area: 2 / 1 / 3 / 3;
  }
  .changes .row > :first-child {
    grid-column: 2;
  }
  .changes .row > :nth-child(3) {
    grid-column: 1;
  }
  .locks .row > :nth-child(2) {
    display: -webkit-box !important;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 2;
    font-size: 13px;
    white-space: normal;
  }
}
`;
