// Preloaded into a node: it waits for a late peer instead of turning to a spare. For tests that count the copies on the
// disks. On a busy machine both nodes may make a copy, and the unused one stays until the next garbage collection.
import { systemEnvironment } from "../../node/startup/environment.ts";

Object.assign(systemEnvironment, { normalDelayMs: 86_400_000 });
