/** The top of the report: the verdict, the contradiction, and how to replay the run. */
import type { RunRecord } from '../simulation/run-record.ts';
import { outcomeOf, type Outcome } from '../simulation/outcome.ts';
import { lacksOf, lacksText } from '../simulation/vacuity.ts';
import { rateText, skewedClocks } from './clock-rates.ts';
import { idleReasons, hadEffect } from './fault-text.ts';
import { html, NOTHING, type Html } from './html.ts';
import { sentenceOf } from './record-text.ts';
import { countText, durationText, plural } from './numbers.ts';

export function verdictSection(record: RunRecord): Html {
  const outcome = outcomeOf(record);
  return html`<header class="verdict">
    <p class="eyebrow">${HARNESSES[record.harness]} · ${nameOf(record)}</p>
    <h1><span class="lamp"></span>${verdictOf(record).word}</h1>
    <p class="sentence">${headline(record)}</p>
    ${explanations(record)}
    <div class="replay">
      <code>${record.replay}</code>
      <button data-go="copy" data-text="${record.replay}">Copy</button>
      ${outcome === 'violation' ? SHOW : NOTHING}
    </div>
    ${facts(record)}
  </header>`;
}

const HARNESSES: Readonly<Record<RunRecord['harness'], string>> = {
  simulation: 'Simulation',
  real: 'Real processes',
  recorded: 'Recorded history',
};

/** Names the run: `register, seed 7`. */
export function nameOf({ harness, workload, seed, shrunkFrom }: RunRecord): string {
  if (harness === 'recorded') return workload.name;
  return `${workload.name}, seed ${shrunkFrom === undefined ? seed : `${shrunkFrom}, shrunk`}`;
}

const SHOW = html`<button class="strong" data-go="violation">Show it</button>`;
const HEADLINES = { passed: 'Passed', violation: 'Violation', unknown: 'Unknown' } as const;

/** The verdict in a word or two, and the outcome whose colour it has. */
export function verdictOf(record: RunRecord): { readonly word: string; readonly look: Outcome } {
  if (lacksOf(record).length > 0) return { word: 'Tested nothing', look: 'unknown' };
  const outcome = outcomeOf(record);
  return { word: HEADLINES[outcome], look: outcome };
}

function explanations({ violation }: RunRecord): Html {
  if (violation?.explanations === undefined) return NOTHING;
  return html`<dl class="why">
    ${violation.explanations.map(
      ({ text, details }) =>
        html`<dt>${text}</dt>
          ${details.map((detail) => html`<dd>${detail}</dd> `)}`,
    )}
  </dl>`;
}

/** For a failed run, the contradiction; else what held, or what remained unknown. */
function headline(record: RunRecord): string {
  if (record.violation !== undefined) return ended(firstLine(record.violation.message));
  for (const { checker, verdict } of record.results) {
    if (verdict.type === 'illegal') return ended(`${checker}: ${verdict.message}`);
  }
  for (const { checker, verdict } of record.results) {
    if (verdict.type === 'unknown') return ended(`${checker}: ${verdict.why}`);
  }
  const lacks = lacksOf(record);
  if (lacks.length > 0) {
    const reasons = lacks.includes('faults') ? idleReasons(record.faults) : [];
    return sentenceOf(lacksText(lacks) + (reasons.length === 0 ? '' : `: ${reasons.join('; ')}`));
  }
  const { promise } = record.workload;
  if (record.harness === 'recorded') return sentenceOf(`${promise}: held`);
  const faults = plural(record.faults.filter(hadEffect).length, 'fault');
  return sentenceOf(`${promise}: held under ${faults}`);
}

/** The first line only; the rest, such as an error's stack, is shown further down. */
function firstLine(message: string): string {
  return message.split('\n', 1)[0]!;
}

/** Ends the text with a full stop. The beginning stays as it is, since it is often a key. */
function ended(text: string): string {
  return /[.!?]$/.test(text) ? text : `${text}.`;
}

/**
 * Returns the number of initial members, and a remark on nodes that joined and on the number of
 * terms.
 */
function nodesFact({ nodes, configuration }: RunRecord): [string, string] {
  const terms = Math.max(0, ...nodes.map(({ term }) => term.at(-1)?.[1] ?? 0));
  const initialMembers =
    typeof configuration.nodes === 'number' ? configuration.nodes : nodes.length;
  const joined = nodes
    .slice(initialMembers)
    .filter(({ life }) => life.some(([, is]) => is === 'up'));
  const more = [
    joined.length === 0 ? '' : `${countText(joined.length)} more joined`,
    terms === 0 ? '' : plural(terms, 'term'),
  ];
  return [countText(initialMembers), more.filter((text) => text !== '').join(', ')];
}

/** The node whose clock is furthest off for the whole run, if any is. */
function clocksFact(record: RunRecord): [string, string, string][] {
  const [worst] = [...skewedClocks(record)].toSorted(([, a], [, b]) => {
    return Math.abs(b - 1) - Math.abs(a - 1);
  });
  if (worst === undefined) return [];
  const [node, rate] = worst;
  const off = `${(100 * Math.abs(rate - 1)).toFixed(1)} % off`;
  return [['Worst clock', off, `${node} runs at ${rateText(rate)} real time`]];
}

function facts(record: RunRecord): Html {
  const { history, faults, messages, durationMs, wallMs, traceHash } = record;
  const count = (type: string): number => history.filter((one) => one.type === type).length;
  const failed = count('fail');
  const open = count('info');
  const happened = faults.filter(hadEffect);
  const kinds = new Set(happened.map(({ fault }) => fault.type));
  const isSimulated = record.harness === 'simulation';
  const speed = wallMs > 0 ? durationMs / wallMs : 0;
  const list: [string, string, string][] = [
    [
      'Operations',
      countText(history.length),
      `${countText(failed)} failed, ${countText(open)} open`,
    ],
  ];
  if (record.harness === 'recorded') {
    const clients = new Set(history.map(({ process }) => process)).size;
    list.push(['Processes', countText(clients), ''], ['Lasted', durationText(durationMs), '']);
  } else {
    list.push(
      ['Faults', countText(happened.length), plural(kinds.size, 'kind')],
      ['Nodes', ...nodesFact(record)],
      [
        'Lasted',
        durationText(durationMs),
        isSimulated ? `${durationText(wallMs)} of real time` : '',
      ],
    );
  }
  if (isSimulated) {
    list.push(...clocksFact(record));
    const kept = messages.kept.length === messages.sent ? 'all' : countText(messages.kept.length);
    list.push(['Messages', countText(messages.sent), `${kept} kept here`]);
    list.push(['Speed', `${countText(speed)}×`, 'real time']);
  }
  return html`<dl class="facts">
    ${list.map(
      ([name, value, more]) =>
        html`<div>
          <dt>${name}</dt>
          <dd>${value}</dd>
          <dd class="more">${more}</dd>
        </div> `,
    )}${
      traceHash === null
        ? NOTHING
        : html`<div>
            <dt>Trace</dt>
            <dd class="hash">${traceHash}</dd>
            <dd class="more">same for every replay</dd>
          </div>`
    }
  </dl>`;
}
