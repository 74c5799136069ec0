/** The mutants of the build, and what is stored about them between runs. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { hashOf, mutantsOf, mutated, withProbes } from './generate.mjs';
import { filesOf, GROUPS } from './targets.mjs';

const urlOf = (file) => pathToFileURL(join('dist', file)).href;

export class Build {
  mutants = [];
  /** By the id of a mutant. */
  results;
  #directory;
  #sources = new Map();
  #probed;
  /** Runs with probes. They are valid as long as the mutated files stay the same. */
  #baselines;
  #baselinesName;

  constructor(directory) {
    for (const group of Object.keys(GROUPS)) {
      for (const file of filesOf(group)) {
        const source = readFileSync(join('dist', file), 'utf8');
        this.#sources.set(file, source);
        for (const mutant of mutantsOf(file, source)) {
          this.mutants.push({ ...mutant, group, number: this.mutants.length });
        }
      }
    }
    mkdirSync(directory, { recursive: true });
    this.#directory = directory;
    this.#baselinesName = `baselines-${hashOf(...this.mutants.map(({ id }) => id))}`;
    this.#baselines = this.#read(this.#baselinesName);
    this.results = this.#read('results');
  }

  /** Returns `count` mutants, from each group in turn. A larger count extends the same sample. */
  sample(seed, count) {
    const shuffled = this.mutants
      .map((mutant) => ({ mutant, rank: hashOf(seed, mutant.id) }))
      .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
      .map(({ mutant }) => mutant);
    const groups = Object.keys(GROUPS).map((name) => shuffled.filter((one) => one.group === name));
    const pick = (_, at) => groups[at % groups.length][Math.floor(at / groups.length)];
    return Array.from({ length: count }, pick).filter((mutant) => mutant !== undefined);
  }

  sourcesWith(mutant) {
    return { [urlOf(mutant.file)]: mutated(this.#sources.get(mutant.file), mutant) };
  }

  /** Returns the stored baseline, or else calls `measure` with the sources that have probes. */
  async baseline(key, measure) {
    if (key in this.#baselines) return this.#baselines[key];
    this.#probed ??= [...this.#sources].map(([file, source]) => {
      const mutants = this.mutants.filter((mutant) => mutant.file === file);
      return [urlOf(file), withProbes(source, mutants)];
    });
    const sources = Object.fromEntries(this.#probed);
    this.#baselines[key] = await measure({ sources, mutants: this.mutants.length });
    this.#write(this.#baselinesName, this.#baselines);
    return this.#baselines[key];
  }

  save(id, result) {
    this.results[id] = result;
    this.#write('results', this.results);
  }

  #read(name) {
    const path = join(this.#directory, `${name}.json`);
    return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : {};
  }

  #write(name, value) {
    const path = join(this.#directory, `${name}.json`);
    writeFileSync(`${path}.new`, JSON.stringify(value));
    renameSync(`${path}.new`, path);
  }
}
