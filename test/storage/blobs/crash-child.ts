/** The child process of `describeCrashes`: stores blobs until it is killed. */

import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { openBlobStore } from "../../../node/storage/blobs/blob-store.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import { depositUntilKilled } from "./blob-store-crashes.ts";

const [dataDir, boots] = process.argv.slice(2);
const store = await openBlobStore({
  dataDir: String(dataDir),
  boots: Number(boots),
  disk: systemDisk,
  logger: silentLogger,
  metrics: undefined,
  onFatal: (error) => {
    throw error;
  },
});
await depositUntilKilled(store);
