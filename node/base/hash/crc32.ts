import { createRequire } from "node:module";
import { crc32 as zlibCrc32 } from "node:zlib";

type Crc32 = (bytes: Uint8Array, seed: number) => number;

/** Below this size, calling the addon costs more than it saves. */
const addonMinBytes = 1024;
const addonCrc32 = loadAddon();

/**
 * The CRC-32 of zlib, for the bytes of files: by the processor's carry-less multiplication, which Node's zlib does not use.
 * `seed`: the checksum of what came first.
 */
export function crc32(bytes: Uint8Array, seed = 0): number {
  return addonCrc32 !== undefined && bytes.length >= addonMinBytes ? addonCrc32(bytes, seed) : zlibCrc32(bytes, seed);
}

/** The package is optional: it has no binary for some platforms. */
function loadAddon(): Crc32 | undefined {
  const require = createRequire(import.meta.url);
  try {
    return (require("@node-rs/crc32") as { readonly crc32: Crc32 }).crc32;
  } catch {
    return undefined;
  }
}
