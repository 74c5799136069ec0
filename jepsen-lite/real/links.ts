/** The conditions of every link between nodes, separately for each direction. */
import { NO_MESSAGE_HIT, NO_TRAFFIC, rising, type Evidence } from '../faults/evidence.ts';
import type { DirectedLink, SlowLinkFault, WeatherFault } from '../faults/fault.ts';
import type { Later } from './fault-schedule.ts';
import { LinkConditions } from './link-conditions.ts';
import type { OperatorEffect } from './operator-effect.ts';

/** The throughput of a slow link. */
const SLOW_BYTES_PER_MS = 100;

export class Links {
  readonly #conditions = new Map<string, Map<string, LinkConditions>>();

  constructor(ids: Iterable<string>) {
    const all = [...ids];
    for (const from of all) {
      const others = all.filter((to) => to !== from);
      this.#conditions.set(from, new Map(others.map((to) => [to, new LinkConditions()])));
    }
  }

  /** Returns the conditions for the bytes that `from` sends to `to`. */
  conditions(from: string, to: string): LinkConditions {
    const conditions = this.#conditions.get(from)?.get(to);
    if (conditions === undefined) throw new Error(`there is no link ${from} to ${to}`);
    return conditions;
  }

  cut(links: readonly DirectedLink[]): void {
    for (const [from, to] of links) this.conditions(from, to).cut();
  }

  heal(links: readonly DirectedLink[]): void {
    for (const [from, to] of links) this.conditions(from, to).heal();
  }

  /**
   * Delays and throttles a link; a `delayMs` of 0 ends that. The default rate lets little more than
   * heartbeats through.
   */
  slow(from: string, to: string, delayMs: number, bytesPerMs: number = SLOW_BYTES_PER_MS): void {
    this.conditions(from, to).slow(delayMs, delayMs > 0 ? bytesPerMs : Infinity);
  }

  setNoise(noise: WeatherFault | undefined): void {
    for (const conditions of this.#all()) conditions.setNoise(noise);
  }

  healAll(): void {
    for (const conditions of this.#all()) conditions.healAll();
  }

  beginSlowLink({ from, to, delayMs, bytesPerMs }: SlowLinkFault): OperatorEffect {
    this.slow(from, to, delayMs, bytesPerMs);
    const evidence = evidenceOn([this.conditions(from, to)], 'slow');
    return { targets: [from, to], undo: () => this.slow(from, to, 0), evidence };
  }

  beginNoise(noise: WeatherFault, targets: readonly string[]): OperatorEffect {
    this.setNoise(noise);
    const evidence = evidenceOn([...this.#all()], 'weather');
    return { targets, undo: () => this.setNoise(undefined), evidence };
  }

  /** Cuts links; with `flapMs`, alternately cuts and heals them at this interval. */
  part(links: readonly DirectedLink[], flapMs: number, later: Later): OperatorEffect {
    let isCut = false;
    let isOver = false;
    const set = (cut: boolean): void => {
      if (cut === isCut) return;
      isCut = cut;
      if (cut) this.cut(links);
      else this.heal(links);
    };
    const flap = (): void => {
      if (isOver) return;
      set(!isCut);
      later(flapMs, flap);
    };
    const evidence = evidenceOn(
      links.map((link) => this.conditions(...link)),
      'cut',
    );
    set(true);
    if (flapMs > 0) later(flapMs, flap);
    const undo = (): void => {
      isOver = true;
      set(false);
    };
    return { targets: [...new Set(links.flat())], undo, evidence };
  }

  *#all(): Iterable<LinkConditions> {
    for (const conditions of this.#conditions.values()) yield* conditions.values();
  }
}

function evidenceOn(links: readonly LinkConditions[], fault: 'cut' | 'slow' | 'weather'): Evidence {
  const lack = fault === 'weather' ? NO_MESSAGE_HIT : NO_TRAFFIC;
  return rising(lack, () => links.reduce((sum, { hits }) => sum + hits[fault], 0));
}
