// Loaded into a node before its own code: it collects orphaned blobs every half a second instead of every ten minutes.
import { systemEnvironment } from "../../node/startup/environment.ts";

Object.assign(systemEnvironment, { gcSettings: { collectEveryMs: 500 } });
