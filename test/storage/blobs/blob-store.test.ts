import assert from "node:assert/strict";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { openBlobStore } from "../../../node/storage/blobs/blob-store.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import { blobHarness } from "./blob-harness.ts";
import { describeBlobStore } from "./blob-store-conformance.ts";

describeBlobStore("default settings", () => blobHarness(), {
  child: new URL("./crash-child.ts", import.meta.url),
  open: (dataDir, boots) =>
    openBlobStore({
      dataDir,
      boots,
      disk: systemDisk,
      logger: silentLogger,
      metrics: undefined,
      onFatal: (error) => assert.fail(String(error)),
    }),
});
