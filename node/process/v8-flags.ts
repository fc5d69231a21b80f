/** Sets the V8 flags that keep a serving node's code optimized. `main.ts` applies them for `deposito serve`. */

import { createHook } from "node:async_hooks";
import { setFlagsFromString } from "node:v8";

const memoryReducerDelayMs = 10 * 60_000;
const pinnedTicks: object[] = [];

/**
 * Makes V8 collect type feedback from the first call of a function. By default V8 starts after several calls, but much
 * of a node's code runs only once per change or heartbeat. Call this before loading other modules, because cached
 * compiled code is valid for only one set of flags.
 */
export function setV8Flags(): void {
  // Must come first, or V8 would record the intermediate shapes of the very first tick object.
  pinTickObjectShape();
  setFlagsFromString("--no-lazy-feedback-allocation");
  // V8's memory reducer runs after a few idle seconds and discards compiled code, so the next requests cost 10 % more.
  setFlagsFromString(`--gc-memory-reducer-start-delay-ms=${memoryReducerDelayMs}`);
  setFlagsFromString(`--memory-reducer-delay-ms=${memoryReducerDelayMs}`);
}

/**
 * Loads modules with V8's optimizing compilers held back. They would optimize only the module loader, and their own code
 * and work areas would then stay in an idle server's memory. Functions that stay hot are optimized afterwards.
 */
export async function loadUnoptimized<Modules>(load: () => Promise<Modules>): Promise<Modules> {
  setOptimizerFilter("~"); // matches no function
  try {
    return await load();
  } finally {
    setOptimizerFilter("*");
  }
}

function setOptimizerFilter(filter: string): void {
  for (const compiler of ["maglev", "turbo"]) setFlagsFromString(`--${compiler}-filter=${filter}`);
}

/**
 * Keeps one `process.nextTick` object alive. Otherwise a garbage collection drops the shape of these objects, V8 treats
 * later ones as a different type, and every tick of every stream then takes seven times as long.
 */
function pinTickObjectShape(): void {
  // A hook that tracks promises, however briefly, keeps V8 from ever inlining `async` and `await` in this process.
  const hook = createHook({
    trackPromises: false,
    init: (_id, _type, _trigger, tick) => void pinnedTicks.push(tick),
  }).enable();
  process.nextTick(() => undefined);
  hook.disable();
}
