/** Counts the calls that a limit has refused, by the name of the limit. */
import { fieldsOf, type ErrorFields } from '../../base/index.ts';
import { LabelledCounter } from '../../metrics/index.ts';
import { defaultSettings } from '../../node/index.ts';
import type { Response } from '../../protocol/index.ts';
import { decodeResult, defaultLimits, isRefusal, resultsIn } from '../../registry/index.ts';
import { DEFAULT_SERVICE_LIMITS } from '../limits.ts';
import type { OpenRequest } from '../requests/open-request.ts';

/** The limits of the cluster and of a node. Those of single users are not counted. */
const LIMITS: ReadonlySet<string> = new Set(
  [defaultLimits, DEFAULT_SERVICE_LIMITS, defaultSettings].flatMap((some) => Object.keys(some)),
);

export class LimitRefusals {
  readonly metric: LabelledCounter = new LabelledCounter(
    'holdfast_limit_refusals_total',
    'Calls that were refused because of a limit, by its name.',
    'limit',
    ['maxSessions'],
  );

  /** Called for every answer, most of which are no refusals. */
  answered(open: OpenRequest, response: Response): void {
    if (response.type === 'error') this.#refused(fieldsOf(response));
    const isResult = open.type === 'call' && open.request.type === 'propose';
    if (!isResult || response.type !== 'ok') return;
    for (const bytes of resultsIn(response.payload)) {
      const result = isRefusal(bytes) ? decodeResult(bytes) : undefined;
      if (result?.type === 'error') this.#refused(fieldsOf(result));
    }
  }

  #refused({ limit }: ErrorFields): void {
    if (limit !== undefined && LIMITS.has(limit)) this.metric.add(limit);
  }
}
