/**
 * Interns values: equal values get the same number, from 0. So a state is a short list of numbers.
 */
export class Numbered<T> {
  readonly #numbers = new Map<string, number>();
  readonly #things: T[] = [];

  /** The number of the value with this text; `make` is called only the first time. */
  numberOf(text: string, make: () => T): number {
    let number = this.#numbers.get(text);
    if (number === undefined) {
      number = this.#things.push(make()) - 1;
      this.#numbers.set(text, number);
    }
    return number;
  }

  at(number: number): T {
    return this.#things[number]!;
  }

  get size(): number {
    return this.#things.length;
  }
}
