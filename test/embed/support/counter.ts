import { defineStateMachine } from '../../../src/index.ts';
import { counterOf, type Counter } from './thread-parts.ts';

export const counter: Counter = counterOf(defineStateMachine);
