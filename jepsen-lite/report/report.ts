/**
 * The report of a run: one HTML file that needs no other file and no network. It shows only data of
 * the `RunRecord`.
 */
import { writeFile } from 'node:fs/promises';
import { reportScript } from './script.ts';
import { showTimesIn } from '../history/unit.ts';
import type { RunRecord } from '../simulation/run-record.ts';
import { encodePage } from './encoding.ts';
import { excerptOf } from './excerpt.ts';
import { html, markup, scriptJson, type Html } from './html.ts';
import { drawnOrders } from './orders.ts';
import { detailsSection } from './section-details.ts';
import { cursorPanel, timelineSection } from './section-timeline.ts';
import { nameOf, verdictOf, verdictSection } from './section-verdict.ts';
import { BASE_STYLES } from './styles-base.ts';
import { DETAILS_STYLES } from './styles-details.ts';
import { WORKBENCH_STYLES } from './styles-workbench.ts';
import { THEME } from './theme.ts';

/**
 * Writes the report of `record` to `path`, and overwrites an existing file.
 * @throws Error of the file system
 *
 * @example
 * await writeReport(await runSimulation({ seed: 7 }), 'seed-7.html');
 */
export async function writeReport(record: RunRecord, path: string): Promise<void> {
  await writeFile(path, reportHtml(record));
}

/** The whole page as text. */
export function reportHtml(record: RunRecord): string {
  showTimesIn(record.timeUnit);
  const page = excerptOf({ record, orders: drawnOrders(record) });
  const data = scriptJson(encodePage(page));
  return html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta name="color-scheme" content="light dark" />
        <meta http-equiv="Content-Security-Policy" content="${POLICY}" />
        <title>${titleOf(record)}</title>
        <style>
          ${markup(THEME + BASE_STYLES + WORKBENCH_STYLES + DETAILS_STYLES)}
        </style>
      </head>
      <body class="${verdictOf(record).look}">
        <main>
          ${verdictSection(record)}
          <div class="workbench">${timelineSection(record)} ${cursorPanel(record)}</div>
          ${detailsSection(record, page.record)}
        </main>
        ${footer()}
        <script type="application/json" id="run">
          ${data}
        </script>
        <script>
          ${markup(reportScript())};
        </script>
      </body>
    </html> `.markup;
}

/** The page may run its own script, and load nothing. */
const POLICY = "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'";

function titleOf(record: RunRecord): string {
  return `${verdictOf(record).word}: ${nameOf(record)}`;
}

function footer(): Html {
  return html`<footer>
    jepsen-lite. This file carries its data: it can be kept, sent and opened anywhere.
  </footer>`;
}
