import { FileLogStore } from 'holdfast';

export const createStore = (path) => new FileLogStore({ path });
