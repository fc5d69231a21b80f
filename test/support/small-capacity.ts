// Preloaded into a node: its disk reports a capacity of 16 MiB for blobs, so that a few files fill much of it.
import { systemEnvironment } from "../../node/startup/environment.ts";
import { replicaBytesIn } from "./replicas-on-disk.ts";

const capacityBytes = 16 << 20;
const { disk } = systemEnvironment;

Object.assign(systemEnvironment, {
  disk: {
    ...disk,
    space: async (path: string) => ({
      freeBytes: Math.max(0, capacityBytes - (await replicaBytesIn(path))),
      totalBytes: capacityBytes,
    }),
  },
});
