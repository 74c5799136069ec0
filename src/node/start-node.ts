/** The order in which a node's store, transport, core and main loop come up. */
import { HoldfastError } from '../base/index.ts';
import { checkComplete, isBlank, type RecoveredLog } from '../log-store/index.ts';
import { FIRST_MACHINE_VERSION, NO_TERM, Raft, type SnapshotMeta } from '../raft/index.ts';
import { appliedIndexOf, findResumeIndex, foreignState, isResumable } from './apply/resume.ts';
import { findStaleIndex } from './apply/stale-index.ts';
import { storedAgreement, withoutAgreement } from './bootstrap/bootstrap-agreement.ts';
import { Bootstrap, type BootstrapOutcome } from './bootstrap/bootstrap.ts';
import { initializeCluster, withFirstTerm } from './bootstrap/initialize-cluster.ts';
import { checkConfiguration } from './bootstrap/peer-list-check.ts';
import { checkSeed, findSeed, withoutSeed } from './bootstrap/seed.ts';
import type { Beginning } from './bootstrap/shared-settings.ts';
import { noteAt } from './calls/log-notes.ts';
import { openStore } from './disk/open-store.ts';
import {
  checkProtection,
  protectionIn,
  recordMarks,
  type VoteMarks,
} from './runtime/protection.ts';
import { notifyVersions } from './disk/restore.ts';
import { Engine } from './engine.ts';
import { MainLoop } from './main-loop.ts';
import { RunningState } from './running-state.ts';
import { checkNotOutdated } from './members/outdated-store.ts';
import type { Peers } from './members/peers.ts';
import { PeerWiring, type WiringContext } from './peer-wiring.ts';
import type { LoopScheduler } from './runtime/loop-scheduler.ts';
import { checkVersion } from './runtime/machine-version.ts';
import { raftOptions } from './runtime/raft-options.ts';
import { checkInitialState, digestOfState } from './snapshots/initial-state.ts';

/** A node that takes part in its cluster, and whose state includes its stored snapshot. */
export interface RunningNode {
  readonly engine: Engine;
  readonly mainLoop: MainLoop;
  readonly ownState: RunningState;
}

export interface StartContext extends WiringContext {
  readonly scheduler: LoopScheduler;
  /** Stops the node after an error that it cannot recover from. */
  readonly fatal: (error: HoldfastError) => void;
}

/**
 * Starts a node. If it rejects, the caller must close the store and the transport, and stop the
 * engine in `context.progress`.
 */
export async function startNode(context: StartContext): Promise<RunningNode> {
  const { options, progress, scheduler } = context;
  const { id, peers, store, transport, environment } = options;
  if (peers.size > 0 && !peers.has(id)) {
    const listed = [...peers.keys()].join(', ');
    const text = `the peer list must name this node, ${id}, but has only ${listed}`;
    throw new HoldfastError('configuration-mismatch', text);
  }
  let recovered = await openStore(options);
  progress.throwIfAborted();
  progress.storeId = recovered.storeId;
  for (const line of recovered.repaired) environment.log('warn', line);
  checkComplete(recovered);
  checkNotOutdated(recovered.metadata);
  checkProtection(protectionIn(recovered.metadata), options.protection);
  const seed = findSeed(recovered);
  if (seed !== undefined) checkSeed(seed, options);
  if (seed !== undefined && options.checkStoredKind) await options.checkStoredKind(store);
  if (options.checkOrigin) await options.checkOrigin(recovered);
  const isNew = seed !== undefined || isBlank(recovered);
  const seeksCluster = seed !== undefined || !knowsCluster(recovered);
  const isCompared = seeksCluster && !seed && options.mayKeepState && peers.size > 1;
  const beginning = { seed, state: isCompared ? await digestOfState(options) : undefined };
  if (!seeksCluster && (recovered.snapshot?.index ?? 0) === 0) {
    // No restore follows, which would check the kind of the state.
    if (options.checkStoredKind) await options.checkStoredKind(store);
    if (options.mayKeepState && recovered.snapshot)
      await checkInitialState(options, recovered.storeId, recovered.snapshot);
  }
  progress.throwIfAborted();
  const wiring = new PeerWiring(context, recovered, beginning);
  if (seeksCluster) {
    // This start waits for peers, and no certificate can be renewed before it ends.
    if (peers.size !== 1) transport.checkCertificate?.();
    await transport.start(wiring.handlers());
    progress.throwIfAborted();
    recovered = await findCluster(context, wiring.peers, recovered, beginning, isNew);
  }
  recovered = await withFirstTerm(store, recovered);
  const marks = { kind: options.protection?.kind, staleIndex: findStaleIndex(options, recovered) };
  recovered = await recordMarks(store, recovered, marks);
  const { snapshot } = recovered;
  const resumeIndex = isResumable(options.stateMachine)
    ? await findResumeIndex(options, recovered, marks.staleIndex)
    : undefined;
  progress.throwIfAborted();
  const node = startEngine(context, wiring.peers, recovered, isNew, marks);
  if (resumeIndex !== undefined) node.engine.applier.resume(snapshot!, resumeIndex);
  if (!seeksCluster) await transport.start(wiring.handlers());
  progress.throwIfAborted();
  wiring.peers.announce();
  scheduler.schedule();
  if (resumeIndex !== undefined) return node;
  if (snapshot !== undefined && snapshot.index > 0) await restore(context, node, snapshot);
  return node;
}

/** Whether the store has a membership. A node stopped while joining may have only a term. */
function knowsCluster({ snapshot, membershipEntries }: RecoveredLog): boolean {
  return snapshot !== undefined || membershipEntries.length > 0;
}

/** Bootstraps or joins the cluster, and stores the cluster's initial state. */
async function findCluster(
  { options, progress }: StartContext,
  peers: Peers,
  recovered: RecoveredLog,
  { seed, state }: Beginning,
  isNew: boolean,
): Promise<RecoveredLog> {
  const { id, address, joins, transport, environment } = options;
  const outcome = await progress.wait<BootstrapOutcome>((resolve) => {
    const self = {
      storeId: progress.storeId,
      seed,
      state,
      mayBootstrap: isNew,
      agreed: storedAgreement(recovered.metadata),
      reconnect: () => transport.identityChanged(),
    };
    const bootstrap = new Bootstrap(options, self, resolve);
    progress.bootstrap = bootstrap;
    peers.announce();
    const missing = bootstrap.missing();
    if (missing.length > 0) environment.log('info', `waiting for ${missing.join(', ')}`);
    if (options.peers.size === 0 && !joins)
      environment.log('info', `waits to be added as ${id}=${address} (\`holdfast member add\`)`);
    bootstrap.begin();
  });
  if (outcome.type === 'refused') throw outcome.error;
  environment.log('info', outcome.how);
  if (outcome.from !== undefined) peers.joins(outcome.from);
  if (outcome.type === 'join') {
    progress.joinedClusterId = outcome.from.clusterId;
    return seed === undefined ? recovered : withoutSeed(recovered);
  }
  // A record beyond index 0 takes the machine's state as the initial one.
  const takesState = seed === undefined && outcome.record.index > 0;
  const keptIndex = takesState ? appliedIndexOf(options.stateMachine) : 0;
  if (keptIndex > 0) throw foreignState(keptIndex);
  if (state !== undefined)
    await checkInitialState(options, progress.storeId, outcome.record, state);
  return initializeCluster(options, recovered, seed, outcome.record);
}

function startEngine(
  { options, runtime, scheduler, progress, fatal }: StartContext,
  peers: Peers,
  recovered: RecoveredLog,
  isNew: boolean,
  marks: VoteMarks,
): RunningNode {
  const { stateMachine, environment, notes } = options;
  const { storeId } = progress;
  const { snapshot } = recovered;
  if (snapshot?.term === NO_TERM) progress.bootstrapRecord = snapshot;
  const start = { ...recovered, metadata: withoutAgreement(recovered.metadata) };
  const settings = raftOptions(options, storeId, isNew, peers);
  const lagMs = (): number => progress.engine?.downtime?.clockLagMs ?? 0;
  const openingNote = notes && ((time: number): Uint8Array => noteAt(notes, raft, time, lagMs()));
  const openingTime = (): number => progress.engine?.downtime?.openingTime() ?? 0;
  const raft: Raft = new Raft(
    { ...settings, openingTime, ...(openingNote && { openingNote }) },
    start,
  );
  if (!isNew) {
    const lines = checkConfiguration(options, storeId, raft.membership);
    for (const line of lines) environment.log('warn', line);
  }
  checkVersion(stateMachine, raft.membership);
  // Notify the state machine of the level here only if no restore follows, which would do it.
  const isBootstrap = snapshot?.index === 0;
  const version = isBootstrap ? notifyVersions(stateMachine, snapshot) : FIRST_MACHINE_VERSION;
  const engine = new Engine({
    runtime,
    options,
    raft,
    peers,
    storeId,
    isNew,
    startTerm: recovered.metadata.term,
    marks,
    applied: { index: raft.status().appliedIndex, time: snapshot?.time ?? 0, version },
    fatal,
  });
  progress.engine = engine;
  const leaderChanged = (): void => options.onLeaderChanged?.();
  const mainLoop = new MainLoop(engine, scheduler, { leaderChanged });
  progress.mainLoop = mainLoop;
  return { engine, mainLoop, ownState: new RunningState(engine, mainLoop) };
}

/** Restores the state from the snapshot. The node stays reachable meanwhile. */
function restore(
  { options, progress }: StartContext,
  { engine, mainLoop }: RunningNode,
  snapshot: SnapshotMeta,
): Promise<void> {
  engine.restore(snapshot, options.checkStoredKind?.(options.store));
  return progress.wait((resolve) => {
    mainLoop.until(() => {
      const isDone = engine.applier.restored === undefined;
      if (isDone) resolve();
      return isDone;
    });
  });
}
