export { METRICS_CONTENT_TYPE, formatMetrics } from './format.ts';
export {
  counter,
  gauge,
  type Labels,
  type Metric,
  type MetricType,
  type Sample,
} from './metric.ts';
export {
  Counter,
  Histogram,
  LabelledCounter,
  LabelledHistogram,
  LATENCY_BOUNDS,
} from './instruments.ts';
