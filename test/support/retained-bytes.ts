import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

/** What buffers hold in this process now, without those that only wait to be collected. */
export function retainedBytes(): number {
  // The engine frees buffers on another thread, and the next collection waits until that has ended.
  collect();
  collect();
  return process.memoryUsage().arrayBuffers;
}
