/** Code asks for a feature by `supports`. Only `src/base/cluster-levels.ts` knows its level. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LEVELS } from '../../src/base/index.ts';
import { sourceFiles } from './sources.ts';

const TABLE = 'src/base/cluster-levels.ts';
/** The levels of these files are those of hash trees or of the log, or tags of a format. */
const OTHER_LEVELS =
  /(queries|api|verify)\/hash-tree|tree-compare|snapshot-format|logger|-hello|identity-codec/;

/** A name that ends in `level`, or is `levelOf…` or `levelFor…`. */
const NAME = String.raw`(?:(?:[lL]evel|LEVEL)\b|\blevel(?:Of|For)\w*)`;
/** Such a name with its arguments, or with a default after `??`. */
const LEVEL = String.raw`${NAME}(?:\([^()]*\))?(?: \?\? \w+\))?`;
const OPERATOR = ' (?:[<>]=?|[=!]==) ';
const COMPARISON = new RegExp(
  String.raw`${LEVEL}${OPERATOR}(?!undefined|true|'|0)|${OPERATOR}\(?[\w.#?!]*${LEVEL}(?![.?])`,
);
/** A comparison of a format's versions, whose names may end in `level`. */
const OF_FORMATS = /\(version [<>=!]/;
const NUMBERED = /(?:[lL]evel|(?<!WITH|WITHOUT)_LEVEL)(?::| =| \?\?) [1-9]/;

/**
 * The number of lines in a file that compare two levels. They raise the level, notice that it has
 * risen, or check that a release or a cluster has reached a level that some data names.
 */
const NEGOTIATION: Readonly<Record<string, number>> = {
  'src/cli/commands/level.ts': 1,
  'src/client/jobs/worked-queue.ts': 1,
  'src/embed/backends/one-machine/local-host.ts': 1,
  'src/node/autopilot/autopilot.ts': 1,
  'src/node/members/cluster-level.ts': 9,
  'src/node/members/peer-admission.ts': 1,
  'src/raft/membership-codec.ts': 1,
  'src/raft/membership.ts': 2,
  'src/registry/parse-command.ts': 1,
  'src/registry/snapshot/snapshot-reader.ts': 1,
  'src/registry/state-machine.ts': 1,
  'src/server/lifecycle/service-upgrades.ts': 1,
  'src/server/registry-service.ts': 2,
  'src/server/requests/command-rules.ts': 1,
  // A command names the level that it needs.
  'src/client/link/errors.ts': 1,
  'src/client/link/write-batcher.ts': 1,
  'src/registry/leader/command-needs.ts': 1,
};

const files = sourceFiles().filter(
  ({ path }) => /^(src|adapters)\//.test(path) && path !== TABLE && !OTHER_LEVELS.test(path),
);

test('no code compares levels to choose a format or a rule', () => {
  const found = files
    .map(
      ({ path, code }) =>
        [
          path,
          code.filter((line) => COMPARISON.test(line) && !OF_FORMATS.test(line)).length,
        ] as const,
    )
    .filter(([, count]) => count > 0);
  assert.deepEqual(Object.fromEntries(found), NEGOTIATION);
});

test('no code names a level by its number', () => {
  const found = files.flatMap(({ path, code }) =>
    code.filter((line) => NUMBERED.test(line)).map((line) => `${path}: ${line.trim()}`),
  );
  assert.deepEqual(found, []);
});

test('each feature is asked for', () => {
  const code = files.flatMap((file) => file.code).join('\n');
  const features = LEVELS.flatMap(({ brings }) => brings);
  assert.deepEqual(
    features.filter((feature) => !code.includes(`'${feature}')`)),
    [],
  );
});
