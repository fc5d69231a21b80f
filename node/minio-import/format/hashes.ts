/** The two hashes of MinIO's format. */

import { createRequire } from "node:module";
import type { createXXHash64 } from "hash-wasm";
import type { HighwayHash } from "highwayhasher";

const require = createRequire(import.meta.url);

// The package's entry point would load twenty other algorithms too.
const xxLibrary = require("hash-wasm/dist/xxhash64.umd.min.js") as { createXXHash64: typeof createXXHash64 };
const xxHasher = await xxLibrary.createXXHash64();

// The addon is eight times as fast as WebAssembly, but exists only for common platforms.
const highwayLibrary = require("highwayhasher") as Record<"HighwayHash" | "WasmHighwayHash", typeof HighwayHash>;
const highway = await highwayLibrary.HighwayHash.loadModule().catch(() => highwayLibrary.WasmHighwayHash.loadModule());

/** Every MinIO uses this key. */
const highwayKey = Buffer.from("4be734fa8e238acd263e83e6bb968552040f935da39f441497e09d1322de36a0", "hex");

export const shardHashBytes = 32;

/** HighwayHash-256, which precedes each shard of a block. */
export function shardHash(shard: Uint8Array): Uint8Array {
  return highway.hash256(highwayKey, shard);
}

/** The low half of XXH64, which follows the versions in `xl.meta`. */
export function metadataChecksum(bytes: Uint8Array): number {
  return Number.parseInt(xxHasher.init().update(bytes).digest("hex").slice(8), 16);
}
