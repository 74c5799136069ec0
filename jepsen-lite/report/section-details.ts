/** Everything except the timeline: checks, counters, what was not tested, faults, configuration. */
import { unreachable } from '../../src/base/unreachable.ts';
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { areTicksShown } from '../history/unit.ts';
import type { CheckResult, RunRecord } from '../simulation/run-record.ts';
import { FAULT_FAMILIES, faultDetail, faultName, idleReasons, hadEffect } from './fault-text.ts';
import { html, NOTHING, type Html } from './html.ts';
import { countText, durationText, plural, secondsText } from './numbers.ts';
import { settingText, situationText } from './record-text.ts';
import { locksSection } from './section-locks.ts';
import { untestedOf } from './untested.ts';

/** Longer lists are truncated, with a note. */
const MAX_ROWS = 200;
/** A list of untested items starts collapsed if it is longer than this. */
const MAX_OPEN = 5;
const NS_PER_MS = 1e6;

/**
 * Renders the details. `shown` is the possibly shortened record that the timeline draws, whose
 * indexes the links use.
 */
export function detailsSection(record: RunRecord, shown: RunRecord): Html {
  return html`${contradiction(shown)}
    <div class="details">
      ${locksSection(record)} ${checks(record)} ${untested(record, shown.history.length)}
      ${record.harness === 'recorded' ? NOTHING : ofHarness(record)}
    </div>`;
}

function ofHarness(record: RunRecord): Html {
  return html`${counters(record)} ${configuration(record)} ${faults(record)}`;
}

function contradiction({ violation, history }: RunRecord): Html {
  if (violation === undefined) return NOTHING;
  const { check, message, atMs, nodes, operations } = violation;
  const rows = operations.slice(0, MAX_ROWS).flatMap((position) => {
    const operation = history[position];
    if (operation === undefined) return [];
    const text = operationText(operation);
    return [
      html`<li>
        <button class="link" data-go="operation" data-place="${position}">${text}</button>
      </li> `,
    ];
  });
  const rest = message.split('\n').slice(1).join('\n');
  const where = nodes.length > 0 ? `, on ${nodes.join(', ')}` : '';
  const about = rows.length > 0 ? ' The operations involved, in the order of their calls:' : '';
  return html`<section class="contradiction">
    <h2>${rows.length > 0 || rest !== '' ? 'The contradiction' : 'Where it was found'}</h2>
    <p class="lead">Found by <b>${check}</b> at ${secondsText(atMs)}${where}.${about}</p>
    ${rest === '' ? NOTHING : html`<pre>${rest}</pre>`}
    ${
      rows.length === 0
        ? NOTHING
        : html`<ol>
            ${rows}
          </ol>`
    }
  </section>`;
}

/** Describes an operation, with its line number if the history comes from a file. */
function operationText(operation: Operation & { readonly line?: number }): string {
  const { line, call, return: end } = operation;
  const position = line === undefined ? '' : `line ${line}: `;
  if (!areTicksShown()) return position + describeOperation(operation);
  // Convert back to ticks: the record stores each tick as one millisecond.
  const ticks = { call: call / NS_PER_MS, return: end === null ? null : end / NS_PER_MS };
  return position + describeOperation({ ...operation, ...ticks });
}

function checks({ results }: RunRecord): Html {
  if (results.length === 0) return NOTHING;
  return html`<section class="wide">
    <h2>Checks</h2>
    <table>
      <thead>
        <tr>
          <th>checker</th>
          <th>promise</th>
          <th>verdict</th>
        </tr>
      </thead>
      <tbody>
        ${results.map(
          (result) =>
            html`<tr>
              <th>${result.checker}</th>
              <td>${result.promise}</td>
              <td class="verdict-${result.verdict.type}">${verdictText(result)}</td>
            </tr> `,
        )}
      </tbody>
    </table>
  </section>`;
}

function verdictText({ verdict }: CheckResult): Html {
  switch (verdict.type) {
    case 'ok': {
      const counts = Object.entries(verdict.checked)
        .map(([name, count]) => plural(count, name.replace(/s$/, ''), name))
        .join(', ');
      return html`<b>held</b> <span class="more">${verdict.how}: ${counts}</span>`;
    }
    case 'illegal':
      return html`<b>violated</b> <span class="more">${verdict.message}</span>`;
    case 'unknown':
      return html`<b>unknown</b> <span class="more">${verdict.why}</span>`;
    default:
      return unreachable(verdict);
  }
}

function untested(record: RunRecord, shown: number): Html {
  const groups = untestedOf(record);
  const [some, all] = [countText(shown), countText(record.history.length)];
  const excerpt = `The timeline shows ${some} of ${all} operations; all of them were checked.`;
  const isExcerpt = shown < record.history.length;
  if (groups.length === 0 && !isExcerpt) return NOTHING;
  return html`<section>
    <h2>What was not tested</h2>
    ${groups.map(
      ({ title, items }) =>
        html`<details class="untested" ${items.length <= MAX_OPEN ? html`open` : NOTHING}>
          <summary>${title} <span class="more">${items.length}</span></summary>
          <ul>
            ${items.map((item) => html`<li>${item}</li> `)}
          </ul>
        </details> `,
    )}
    ${isExcerpt ? html`<p class="lead">${excerpt}</p>` : NOTHING}
  </section>`;
}

function counters({ sometimes }: RunRecord): Html {
  const entries = Object.entries(sometimes).toSorted((a, b) => b[1] - a[1]);
  const met = entries.filter(([, count]) => count > 0);
  const max = Math.max(1, ...met.map(([, count]) => count));
  const width = (count: number): string => ((100 * Math.sqrt(count / max)) | 0).toString();
  return html`<section>
    <h2>Sometimes</h2>
    <p class="lead">
      Situations that runs should reach sometimes: ${met.length} of ${entries.length} occurred. The
      length of a bar is the square root of the count.
    </p>
    <table class="counters">
      <tbody>
        ${met.map(
          ([name, count]) =>
            html`<tr>
              <th>${situationText(name)}</th>
              <td class="bar"><i style="width:${width(count)}%"></i></td>
              <td class="number">${countText(count)}</td>
            </tr> `,
        )}
      </tbody>
    </table>
  </section>`;
}

function configuration(record: RunRecord): Html {
  const drawn = Object.entries(record.configuration).map(
    ([name, value]) =>
      html`<dt>${name}</dt>
        <dd>${settingText(value)}</dd> `,
  );
  const phases = record.phases.map(
    ({ name, fromMs, toMs }) =>
      html`<dt>phase ${name}</dt>
        <dd>${secondsText(fromMs)} to ${secondsText(toMs)}</dd> `,
  );
  return html`<section>
    <h2>Configuration</h2>
    <dl class="settings">
      ${drawn}${phases}
      <dt>messages kept</dt>
      <dd>${record.messages.choice}</dd>
    </dl>
  </section>`;
}

function faults(record: RunRecord): Html {
  const happened = [...record.faults.entries()].filter(([, fault]) => hadEffect(fault));
  const shown = happened.slice(0, MAX_ROWS);
  const rest = happened.length - shown.length;
  return html`<section class="wide">
    <h2>Faults</h2>
    <div class="scroll" tabindex="0" role="region" aria-label="Faults">
      <table class="faults">
        <thead>
          <tr>
            <th>from</th>
            <th>for</th>
            <th>fault</th>
            <th>hits</th>
            <th>how</th>
          </tr>
        </thead>
        <tbody>
          ${shown.map(
            ([position, { fault, targets, fromMs, toMs, note }]) =>
              html`<tr>
                <td class="number">
                  <button class="link" data-go="fault" data-place="${position}">
                    ${secondsText(fromMs)}
                  </button>
                </td>
                <td class="number">${toMs > fromMs ? durationText(toMs - fromMs) : 'at once'}</td>
                <td><i class="dot ${FAULT_FAMILIES[fault.type]}"></i>${faultName(fault)}</td>
                <td>${targets.join(' ')}</td>
                <td class="more">
                  ${[faultDetail(fault), note ?? ''].filter((text) => text !== '').join('; ')}
                </td>
              </tr> `,
          )}
        </tbody>
      </table>
    </div>
    ${rest > 0 ? html`<p class="lead">${countText(rest)} more are in the timeline.</p>` : NOTHING}
    ${skippedFaults(record)}
  </section>`;
}

/** Faults that were drawn, but found nothing to hit, or had no effect. */
function skippedFaults({ faults: all }: RunRecord): Html {
  const reasons = idleReasons(all);
  if (reasons.length === 0) return NOTHING;
  return html`<p class="lead">Drawn, but without effect: ${reasons.join('; ')}.</p>`;
}
