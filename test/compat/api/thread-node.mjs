/** The Worker of `replicas.mjs`. Its data are the options that differ between the checks. */
import { workerData } from 'node:worker_threads';
import { Holdfast, MemoryLogStore } from 'holdfast';
import { mails } from './mails.mjs';

Holdfast.serveThread({ ...workerData, store: new MemoryLogStore(), machines: { mails } });
