/** `HOLDFAST_THREAD=true` runs the scenarios of services, deploys and hosts with a thread. */
const { HOLDFAST_THREAD } = process.env;

/** Add it to the variables of a service's process. */
export const THREAD_VARIABLE: NodeJS.ProcessEnv = HOLDFAST_THREAD ? { HOLDFAST_THREAD } : {};
