/** The list of the locks that their holders lost. */
import type { RunRecord } from '../simulation/run-record.ts';
import { isLost, lossText } from './hold-text.ts';
import { html, NOTHING, type Html } from './html.ts';
import { countText, plural, secondsText } from './numbers.ts';

const MAX_ROWS = 50;

export function locksSection(record: RunRecord): Html {
  const { holds = [] } = record;
  if (holds.length === 0) return NOTHING;
  const lost = [...holds.entries()].filter(([, hold]) => isLost(hold));
  const shown = lost.toSorted((a, b) => a[1].toMs - b[1].toMs).slice(0, MAX_ROWS);
  const all = plural(holds.length, 'hold');
  const lead =
    lost.length === 0
      ? `No holder lost its lock, in ${all}.`
      : `${countText(lost.length)} of ${all} ended with the loss of the lock.`;
  const rest = lost.length - shown.length;
  return html`<section class="wide">
    <h2>Lost locks</h2>
    <p class="lead">${lead}</p>
    <table class="losses">
      <tbody>
        ${shown.map(
          ([position, hold]) =>
            html`<tr>
              <td class="number">
                <button class="link" data-go="hold" data-place="${position}">
                  ${secondsText(hold.toMs)}
                </button>
              </td>
              <td>${lossText(hold, record)}</td>
            </tr> `,
        )}
      </tbody>
    </table>
    ${rest > 0 ? html`<p class="lead">${countText(rest)} more are not listed.</p>` : NOTHING}
  </section>`;
}
