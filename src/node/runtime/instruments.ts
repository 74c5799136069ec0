/** The counters and histograms that a node updates as it works. `metrics.ts` adds the gauges. */
import {
  Counter,
  Histogram,
  LabelledCounter,
  LabelledHistogram,
  LATENCY_BOUNDS,
} from '../../metrics/index.ts';
import type { Metric } from '../../metrics/index.ts';

export class Instruments {
  readonly writes: Histogram = new Histogram(
    'holdfast_write_seconds',
    'Time from the arrival of a command at this node to its response.',
    LATENCY_BOUNDS,
  );
  readonly reads: Histogram = new Histogram(
    'holdfast_read_seconds',
    'Time from the arrival of a read at this node to its response.',
    LATENCY_BOUNDS,
  );
  readonly rejected: LabelledCounter = new LabelledCounter(
    'holdfast_calls_refused_total',
    'Commands and reads rejected for overload, a full state or their size, by error code.',
    'code',
    ['overloaded', 'state-full', 'too-large'],
  );
  readonly diskWrites: Histogram = new Histogram(
    'holdfast_disk_write_seconds',
    'Time that the log store took to write a batch and make it durable.',
    LATENCY_BOUNDS,
  );
  readonly diskFailures: Counter = new Counter(
    'holdfast_disk_write_failures_total',
    'Writes to the log store that failed. Each is retried.',
  );
  readonly elections: Counter = new Counter(
    'holdfast_elections_total',
    'Elections in which this node was a candidate.',
  );
  readonly leaderChanges: Counter = new Counter(
    'holdfast_leader_changes_total',
    'How often this node has learned of a new leader.',
  );
  readonly sent: LabelledCounter = new LabelledCounter(
    'holdfast_messages_sent_total',
    'Messages to other nodes, by type.',
    'type',
  );
  readonly received: LabelledCounter = new LabelledCounter(
    'holdfast_messages_received_total',
    'Messages from other nodes, by type.',
    'type',
  );
  readonly dropped: LabelledCounter = new LabelledCounter(
    'holdfast_messages_dropped_total',
    'Messages that were dropped because their recipient was not connected.',
    'peer',
  );
  readonly sentBytes: LabelledCounter = new LabelledCounter(
    'holdfast_peer_sent_bytes_total',
    'Bytes of messages sent to this member.',
    'peer',
  );
  readonly receivedBytes: LabelledCounter = new LabelledCounter(
    'holdfast_peer_received_bytes_total',
    'Bytes of messages received from this member.',
    'peer',
  );
  readonly roundTrips: LabelledHistogram = new LabelledHistogram(
    'holdfast_peer_round_trip_seconds',
    "Time from a heartbeat to this member's response. Only a leader measures it.",
    LATENCY_BOUNDS,
    'peer',
  );
  readonly ignored: LabelledCounter = new LabelledCounter(
    'holdfast_messages_ignored_total',
    'Messages that had no effect, by reason. A few after each election are normal.',
    'reason',
  );
  readonly snapshots: Counter = new Counter(
    'holdfast_snapshots_saved_total',
    'Snapshots that this node took of its state and saved.',
  );
  readonly snapshotFailures: Counter = new Counter(
    'holdfast_snapshots_failed_total',
    'Snapshots that could not be saved. The log grows until one is saved.',
  );
  /** How late the main loop's timer fires: see `LoopScheduler`. */
  readonly delays: Histogram = new Histogram(
    'holdfast_event_loop_delay_seconds',
    'Lateness of a timer that is due at least every 120 ms. Code that blocks the event loop ' +
      'delays it.',
    LATENCY_BOUNDS,
  );

  get metrics(): readonly Metric[] {
    return Object.values(this) as Metric[];
  }
}
