/**
 * CRC-32 (as in zlib) for file contents. Uses an optional native addon if it is installed, because the addon uses the
 * CPU's carry-less multiplication and Node's zlib does not.
 */

import { createRequire } from "node:module";
import { crc32 as zlibCrc32 } from "node:zlib";

type Crc32 = (bytes: Uint8Array, seed: number) => number;

/** Below this size, calling the addon costs more than it saves. */
const addonMinBytes = 1024;
const addonCrc32 = loadAddon();

/** `seed` is the checksum of the preceding bytes. */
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
