/**
 * CRC-32 (as in zlib) for file contents. Uses an optional native addon if it is installed, because the addon uses the
 * CPU's carry-less multiplication and Node's zlib does not.
 */

import { createRequire } from "node:module";
import { crc32 as zlibCrc32 } from "node:zlib";

type Addon = Readonly<Record<"crc32" | "crc32c", (bytes: Uint8Array, seed: number) => number>>;

/** Below this size, calling the addon costs more than it saves. */
const addonMinBytes = 1024;
const addon = loadAddon();

/** `seed` is the checksum of the preceding bytes. */
export function crc32(bytes: Uint8Array, seed = 0): number {
  return (addonFor(bytes)?.crc32 ?? zlibCrc32)(bytes, seed);
}

/** The addon, if it is installed and worth calling for these bytes. */
export function addonFor(bytes: Uint8Array): Addon | undefined {
  return bytes.length >= addonMinBytes ? addon : undefined;
}

/** The package is optional: it has no binary for some platforms. */
function loadAddon(): Addon | undefined {
  const require = createRequire(import.meta.url);
  try {
    return require("@node-rs/crc32") as Addon;
  } catch {
    return undefined;
  }
}
