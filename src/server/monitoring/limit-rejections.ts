/** Counts the calls that were rejected because of a limit, by the limit's name. */
import { fieldsOf, type ErrorFields } from '../../base/index.ts';
import { LabelledCounter } from '../../metrics/index.ts';
import { defaultSettings } from '../../node/index.ts';
import type { Response } from '../../protocol/index.ts';
import { decodeResult, defaultLimits, isRejection, resultsIn } from '../../registry/index.ts';
import { DEFAULT_SERVICE_LIMITS } from '../limits.ts';
import type { OpenRequest } from '../requests/open-request.ts';

/**
 * The limits that alerts watch. Their counters start at 0, because Prometheus does not count the
 * first sample of a series as an increase.
 */
const ALERTED = ['maxSessions', 'quotaKeys', 'quotaBytes', 'sessionsOfUser'];
/** The limits of the cluster, of a node, of quotas and of users. */
const LIMITS: ReadonlySet<string> = new Set([
  ...[defaultLimits, DEFAULT_SERVICE_LIMITS, defaultSettings].flatMap((some) => Object.keys(some)),
  ...ALERTED,
  'writesPerSecond',
]);

export class LimitRejections {
  readonly metric: LabelledCounter = new LabelledCounter(
    'holdfast_limit_refusals_total',
    'Calls that were rejected because of a limit, by the name of the limit.',
    'limit',
    ALERTED,
  );

  /**
   * Counts the limit rejections in a response. Called for every response, so it decodes only
   * rejections.
   */
  onResponse(open: OpenRequest, response: Response): void {
    if (response.type === 'error') this.#rejected(fieldsOf(response));
    const isResult = open.type === 'call' && open.request.type === 'propose';
    if (!isResult || response.type !== 'ok') return;
    for (const bytes of resultsIn(response.payload)) {
      const result = isRejection(bytes) ? decodeResult(bytes) : undefined;
      if (result?.type === 'error') this.#rejected(fieldsOf(result));
    }
  }

  #rejected({ limit }: ErrorFields): void {
    if (limit !== undefined && LIMITS.has(limit)) this.metric.add(limit);
  }
}
