/** Styles of the bar with time, tabs and search, and of the lists. */
export const LIST_STYLES = `
.bar {
  position: sticky;
  top: 0;
  z-index: 2;
  margin: 0 -8px;
  padding: 16px 8px 12px;
  background: var(--page);
}
.time {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 8px;
}
.past-scale {
  position: relative;
  flex: 1 1 280px;
  height: 36px;
  margin-right: 8px;
}
.writes svg {
  position: absolute;
  left: 8px;
  width: calc(100% - 16px);
  height: 18px;
  border-bottom: 1px solid var(--faint);
}
.past-scale input {
  position: absolute;
  inset: 8px 0 auto;
  width: 100%;
  height: 20px;
  margin: 0;
  padding: 0;
  border: 0;
  background: none;
  appearance: none;
  cursor: ew-resize;
}
.past-scale input::-webkit-slider-thumb {
  appearance: none;
  width: 16px;
  height: 16px;
  border: 3px solid var(--panel);
  border-radius: 50%;
  background: var(--accent);
  box-shadow: 0 0 0 1px var(--accent);
}
.past-scale input::-moz-range-thumb {
  box-sizing: border-box;
  width: 16px;
  height: 16px;
  border: 3px solid var(--panel);
  border-radius: 50%;
  background: var(--accent);
  box-shadow: 0 0 0 1px var(--accent);
}
.ends {
  position: absolute;
  inset: 24px 8px auto;
  display: flex;
  justify-content: space-between;
  font-size: 11px;
  line-height: 16px;
  color: var(--muted);
  pointer-events: none;
}
#moment {
  width: 96px;
}
#moment[aria-invalid="true"] {
  border-color: var(--fail);
}
.past #moment {
  border-color: var(--accent);
  color: var(--accent);
  font-weight: 600;
}
.past #live {
  background: var(--accent);
  border-color: var(--accent);
  color: var(--on-accent);
  font-weight: 600;
}
.hint {
  flex-basis: 100%;
  color: var(--fail);
}
.hint:empty {
  display: none;
}
.tools {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 8px 16px;
  margin-top: 12px;
}
.tabs {
  display: flex;
  flex-wrap: wrap;
  gap: 4px;
}
.tabs button {
  border-color: transparent;
  background: none;
  color: var(--muted);
  font-size: 14px;
  font-weight: 550;
}
.tabs [aria-selected="true"] {
  border-color: var(--line);
  background: var(--panel);
  color: var(--ink);
}
.count {
  color: var(--muted);
  font-size: 13px;
}
.filters {
  display: flex;
  flex: 1;
  gap: 8px;
  justify-content: flex-end;
}
.filters input {
  flex: 0 1 280px;
  min-width: 0;
}
.filters button {
  white-space: nowrap;
}
[aria-pressed="true"] {
  border-color: var(--accent);
  color: var(--accent);
}

.workbench {
  display: grid;
  grid-template-columns: minmax(0, 1fr) 400px;
  gap: 20px;
  align-items: start;
  padding-bottom: 32px;
}
.list {
  padding: 0;
}
.folders:not(:empty) {
  padding: 12px 20px 0;
  overflow-wrap: anywhere;
}
.grid {
  --row: 36px;
}
.grid:focus-visible {
  outline: 0;
}
.grid > :first-child {
  position: sticky;
  top: 104px;
  z-index: 1;
  border-radius: 10px 10px 0 0;
  background: var(--panel);
  box-shadow: 0 1px var(--line);
}
.columns,
.row {
  display: grid;
  align-items: center;
  gap: 0 20px;
  padding: 0 20px;
}
.columns {
  height: 36px;
  font-size: 12px;
  color: var(--muted);
}
.rows {
  position: relative;
}
.row {
  position: absolute;
  inset: 0 0 auto;
  height: var(--row);
  contain: strict;
  border-top: 1px solid var(--line);
  cursor: pointer;
}
.row > span,
.columns > span {
  min-width: 0;
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
}
.row > :first-child {
  font-weight: 550;
}
.row > :not(:first-child) {
  color: var(--muted);
}
.row:hover {
  background: var(--page);
}
.row[aria-selected="true"] {
  background: var(--page);
  box-shadow: inset 3px 0 var(--accent);
}
.grid:focus-visible .row.active {
  outline: 2px solid var(--accent);
  outline-offset: -2px;
}
.locks > * > .columns,
.locks .row {
  grid-template-columns: minmax(120px, 1fr) minmax(0, 2.4fr) 64px;
}
.sessions > * > .columns,
.sessions .row {
  grid-template-columns: 72px minmax(0, 2fr) minmax(0, 1fr) 88px 56px 56px;
}
.keys > * > .columns,
.keys .row {
  grid-template-columns: minmax(0, 1.4fr) minmax(0, 2fr) 72px 96px minmax(0, 0.8fr);
}
.changes > * > .columns,
.changes .row {
  grid-template-columns: 72px minmax(0, 0.8fr) minmax(0, 1.3fr) minmax(0, 1.3fr) minmax(0, 1.3fr);
}
.machines > * > .columns,
.machines .row {
  grid-template-columns: minmax(0, 1fr) 56px 56px 76px;
}
.jobs > * > .columns,
.jobs .row {
  grid-template-columns: minmax(72px, 1.2fr) repeat(3, minmax(0, 1fr)) 52px 52px 44px;
}
.jobs :is(.row, .columns) > :nth-last-child(-n + 3),
.machines .row > :not(:first-child),
.machines .columns > :not(:first-child),
.locks .row > :last-child,
.locks .columns > :last-child,
.sessions .row > :nth-last-child(-n + 3),
.sessions .columns > :nth-last-child(-n + 3),
.keys .row > :nth-child(3),
.keys .columns > :nth-child(3) {
  text-align: right;
}
.row.late > :nth-child(2),
.row.late > :last-child {
  color: var(--warn-text);
  font-weight: 550;
}
.row.failing > :first-child,
.row.failing > :last-child {
  color: var(--warn-text);
}
.row.queue > :last-child {
  color: var(--ink);
}
.row.folder > :first-child {
  color: var(--accent);
}
.row.near {
  box-shadow: inset 3px 0 var(--accent);
}
.changes .row > :nth-child(3) {
  color: var(--ink);
}
.message {
  padding: 12px 20px 20px;
  color: var(--muted);
  overflow-wrap: anywhere;
}
.message:empty {
  display: none;
}
`;
