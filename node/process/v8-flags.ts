import { createHook } from "node:async_hooks";
import { setFlagsFromString } from "node:v8";

const memoryReducerDelayMs = 10 * 60_000;
const pinnedTicks: object[] = [];

/**
 * Has V8 gather what it needs for fast code from the first call of a function on. By default it begins after some calls, but much
 * of a node runs only once for each change or heartbeat. Call it before anything else is loaded, because compiled code is kept
 * for one set of flags.
 */
export function setV8Flags(): void {
  // First, or V8 would note the shapes that the very first tick passes through.
  pinTickObjectShape();
  setFlagsFromString("--no-lazy-feedback-allocation");
  // When V8 gives memory back after some idle seconds, compiled code goes with it, and the next requests cost a tenth more.
  setFlagsFromString(`--gc-memory-reducer-start-delay-ms=${memoryReducerDelayMs}`);
  // Node 24 does not know this one, and would print an error.
  if (Number.parseInt(process.versions.node, 10) >= 26)
    setFlagsFromString(`--memory-reducer-delay-ms=${memoryReducerDelayMs}`);
}

/**
 * Keeps one of the objects that `process.nextTick` makes. Without one, a garbage collection drops their shape, V8 takes the
 * next ones for another kind, and from then on each tick of every stream takes seven times as long.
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
