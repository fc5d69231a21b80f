/** Measures buffer memory, for leak tests. */

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

/** The bytes that this process holds in buffers after garbage collection. */
export function retainedBytes(): number {
  // V8 frees buffers on another thread; the second collection waits for that to finish.
  collect();
  collect();
  return process.memoryUsage().arrayBuffers;
}
