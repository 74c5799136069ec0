/** The row of controls: filters, zoom, and links from the page into the timeline. */
import { find, findAs, make } from './element.ts';
import type { Stage } from './stage.ts';

/**
 * Connects the controls to the stage. Returns a function that updates them after the filter has
 * changed.
 */
export function followControls(stage: Stage): () => void {
  const { run, view } = stage;
  const key = new Choice('filter-key', 'all keys', run.keys);
  const process = new Choice('filter-process', 'all processes', run.processes.map(String));
  const nodes = run.record.nodes.map((timeline) => timeline.node);
  const node = new Choice('filter-node', 'all nodes', nodes);
  const read = (): void => {
    const number = process.name === undefined ? undefined : Number(process.name);
    stage.setFilter({ key: key.name, process: number, node: node.name });
  };
  for (const choice of [key, process, node]) choice.element.addEventListener('change', read);
  const show = (): void => {
    key.show(stage.filter.key);
    process.show(stage.filter.process?.toString());
    node.show(stage.filter.node);
  };
  show();
  const middleMs = (): number => (view.fromMs + view.toMs) / 2;
  find('zoom-in').addEventListener('click', () => view.zoom(0.5, middleMs(), true));
  find('zoom-out').addEventListener('click', () => view.zoom(2, middleMs(), true));
  find('zoom-all').addEventListener('click', () => view.glideTo(0, view.durationMs));
  followLinks(stage);
  return show;
}

/**
 * A `<select>` of one name, or of all. Options are identified by index, since a key may be any
 * text.
 */
class Choice {
  readonly element: HTMLSelectElement;
  readonly #names: readonly string[];

  constructor(id: string, all: string, names: readonly string[]) {
    this.element = findAs(HTMLSelectElement, id);
    this.#names = names;
    this.element.replaceChildren(...[all, ...names].map((name) => make('option', '', name)));
  }

  get name(): string | undefined {
    return this.#names[this.element.selectedIndex - 1];
  }

  show(name: string | undefined): void {
    this.element.selectedIndex = name === undefined ? 0 : this.#names.indexOf(name) + 1;
  }
}

/** Elements with `data-go` jump to a place in the timeline, or copy a text. */
function followLinks(stage: Stage): void {
  document.addEventListener('click', (event) => {
    if (!(event.target instanceof Element)) return;
    const link = event.target.closest<HTMLElement>('[data-go]');
    if (link === null) return;
    event.preventDefault();
    const { go, text, place: position } = link.dataset;
    if (go === 'copy') {
      void copy(text ?? '', link);
      return;
    }
    goTo(stage, go, Number(position));
    find('timeline').scrollIntoView({ block: 'start', behavior: 'smooth' });
  });
}

function goTo(stage: Stage, where: string | undefined, position: number): void {
  if (where === 'fault') {
    const fault = stage.run.record.faults[position];
    if (fault !== undefined) stage.goToSpan(fault.fromMs, fault.toMs);
    return;
  }
  if (where === 'hold') {
    const hold = stage.run.record.holds?.[position];
    if (hold !== undefined) stage.goToSpan(hold.fromMs, hold.actedUntilMs ?? hold.toMs);
    return;
  }
  stage.goToViolation();
  if (where === 'operation') stage.select(position, true);
}

async function copy(text: string, button: HTMLElement): Promise<void> {
  await navigator.clipboard.writeText(text);
  button.textContent = 'Copied';
}
