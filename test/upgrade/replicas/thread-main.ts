/** The Worker of a replica that runs its node on a thread. */
import { workerData } from 'node:worker_threads';
import type { Release } from '../embedded/jobs.ts';
import { machinesOf, optionsOf, type ReplicaSettings } from './settings.ts';

const settings = workerData as ReplicaSettings;
const release = (await import(settings.entry)) as Release;
release.Holdfast.serveThread(optionsOf(release, settings, machinesOf(release)));
