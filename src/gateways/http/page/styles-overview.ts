/** Basic styles, and those of the top: headline, nodes, figures. Lengths are multiples of 4 px. */
export const OVERVIEW_STYLES = `
* {
  box-sizing: border-box;
}
html {
  -webkit-text-size-adjust: 100%;
}
body {
  margin: 0;
  background: var(--page);
  color: var(--ink);
  font: 14px/1.5 var(--text-font);
  font-variant-numeric: tabular-nums;
  -webkit-font-smoothing: antialiased;
}
.top,
main {
  max-width: 1760px;
  margin: 0 auto;
  padding: 0 32px;
}
.top {
  padding-top: 24px;
  padding-bottom: 20px;
}
h1,
h2,
h3,
p,
dl,
dd,
ul,
ol,
pre,
table {
  margin: 0;
  padding: 0;
}
ul,
ol {
  list-style: none;
}
h2 {
  font-size: 15px;
  font-weight: 600;
  letter-spacing: -0.005em;
  margin-bottom: 12px;
}
h3 {
  font-size: 12px;
  font-weight: 600;
  color: var(--muted);
  margin: 16px 0 4px;
}
a {
  color: var(--accent);
  text-decoration: none;
}
a:hover {
  text-decoration: underline;
  text-underline-offset: 3px;
}
[hidden] {
  display: none !important;
}
.more {
  color: var(--muted);
}
.number {
  text-align: right;
  white-space: nowrap;
}
.panel {
  background: var(--panel);
  border: 1px solid var(--line);
  border-radius: 10px;
  padding: 16px 20px;
}

button,
input,
textarea {
  font: inherit;
  font-size: 13px;
  line-height: 20px;
  color: var(--ink);
  background: var(--panel);
  border: 1px solid var(--line);
  border-radius: 6px;
  padding: 3px 10px;
}
button {
  cursor: pointer;
}
button:hover:not(:disabled),
input:hover {
  border-color: var(--faint);
}
button:disabled {
  color: var(--faint);
  cursor: default;
}
button.strong:not(:disabled) {
  background: var(--accent);
  border-color: var(--accent);
  color: var(--on-accent);
  font-weight: 600;
}
button.danger {
  background: var(--fail);
  border-color: var(--fail);
  color: var(--on-accent);
  font-weight: 600;
}
button.link {
  border: 0;
  padding: 0;
  background: none;
  color: var(--accent);
}
:focus-visible {
  outline: 2px solid var(--accent);
  outline-offset: 1px;
}
.buttons {
  display: flex;
  flex-wrap: wrap;
  gap: 8px;
}

.eyebrow {
  display: flex;
  justify-content: space-between;
  color: var(--muted);
  font-size: 13px;
}
.who {
  margin-left: auto;
  padding: 0 12px;
  overflow-wrap: anywhere;
}
.login {
  display: flex;
  flex-wrap: wrap;
  align-items: end;
  gap: 12px;
  margin-top: 16px;
}
.login label {
  flex: 0 1 240px;
  color: var(--muted);
}
.login input {
  display: block;
  width: 100%;
}
.login .problem {
  flex-basis: 100%;
  max-width: 90ch;
  overflow-wrap: anywhere;
}
h1 {
  display: flex;
  align-items: baseline;
  gap: 12px;
  margin: 2px 0 4px;
  font-size: 30px;
  line-height: 1.2;
  font-weight: 650;
  letter-spacing: -0.022em;
  overflow-wrap: anywhere;
}
.lamp {
  flex: none;
  width: 13px;
  height: 13px;
  border-radius: 50%;
  background: var(--warn);
}
.lamp.good {
  background: var(--pass);
}
.lamp.bad {
  background: var(--fail);
}
.sentence {
  font-size: 16px;
  max-width: 90ch;
  overflow-wrap: anywhere;
}
.notes li {
  margin-top: 8px;
  padding-left: 12px;
  border-left: 3px solid var(--warn);
  max-width: 130ch;
  overflow-wrap: anywhere;
}
.denied main {
  display: none;
}
.notes a,
.nodes a {
  text-decoration: underline;
  text-underline-offset: 3px;
}
.cut .overview,
.cut .workbench {
  opacity: 0.6;
}

.overview {
  display: grid;
  grid-template-columns: minmax(0, 1fr) minmax(0, 620px);
  gap: 20px;
}
table {
  border-collapse: collapse;
  width: 100%;
}
.nodes {
  overflow-x: auto;
}
body:not(.spare) #replicas {
  margin-top: 16px;
  max-height: 280px;
  overflow-y: auto;
}
.nodes table + table {
  margin-top: 16px;
}
.nodes th,
.nodes td {
  padding: 6px 0 6px 20px;
  text-align: left;
  vertical-align: top;
  font-weight: 400;
}
.nodes .number {
  text-align: right;
}
.nodes th:first-child {
  padding-left: 0;
}
.nodes thead th {
  padding-top: 0;
  font-size: 12px;
  color: var(--muted);
}
.nodes tbody tr {
  border-top: 1px solid var(--line);
}
.nodes tbody b {
  font-weight: 600;
}
.nodes tbody .more {
  display: block;
  font-size: 12px;
  white-space: nowrap;
}
.nodes .role.leader {
  color: var(--accent);
  font-weight: 600;
}
.nodes .role.lost {
  color: var(--fail);
  font-weight: 600;
}
.nodes .role.candidate,
.nodes .role.preCandidate {
  color: var(--warn-text);
  font-weight: 600;
}
.nodes .role .more {
  font-weight: 400;
}

svg {
  display: block;
  width: 100%;
  height: 32px;
}
path {
  fill: none;
  stroke-width: 1.25;
  stroke-linejoin: round;
  vector-effect: non-scaling-stroke;
}
path.accent {
  stroke: var(--accent);
}
path.ink {
  stroke: var(--ink);
}
path.warn {
  stroke: var(--warn);
}
path.area {
  stroke: none;
  fill: var(--accent);
  fill-opacity: 0.35;
}
line.mark {
  stroke: var(--ink);
  vector-effect: non-scaling-stroke;
}
.figures {
  display: grid;
  grid-template-columns: repeat(3, minmax(0, 1fr));
  gap: 12px 24px;
}
.figures > div {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr);
  align-items: baseline;
  column-gap: 8px;
}
.figures dt {
  grid-column: 1 / -1;
  font-size: 12px;
  color: var(--muted);
}
.figures dd {
  font-size: 18px;
  line-height: 24px;
  font-weight: 550;
  letter-spacing: -0.01em;
  white-space: nowrap;
}
.figures dd.more {
  overflow: hidden;
  text-overflow: ellipsis;
  text-align: right;
  font-size: 12px;
  font-weight: 400;
  letter-spacing: 0;
}
.figures dd.plot {
  grid-column: 1 / -1;
  border-bottom: 1px solid var(--line);
}
`;
