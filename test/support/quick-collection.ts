// Preloaded into a node: it collects orphaned blobs every half second instead of every ten minutes.
import { systemEnvironment } from "../../node/startup/environment.ts";

Object.assign(systemEnvironment, { gcSettings: { collectEveryMs: 500, blobsPerPass: 100_000 } });
