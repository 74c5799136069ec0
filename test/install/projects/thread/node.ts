import { Holdfast, MemoryLogStore } from 'holdfast';
import { echo } from './machine.ts';

const store = new MemoryLogStore();
Holdfast.serveThread({ id: 'a', listen: '127.0.0.1:0', store, machines: { echo } });
