/** The CRC-32 of zip archives (RFC 1952 §8), in Node and in browsers. */

import { runtimeModule } from "../base/runtime-module.ts";

type Crc32 = (bytes: Uint8Array, previous?: number) => number;

const table = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  return crc;
});

function inJavaScript(bytes: Uint8Array, previous = 0): number {
  let crc = ~previous;
  for (let at = 0; at < bytes.length; at++) crc = (crc >>> 8) ^ (table[(crc ^ (bytes[at] as number)) & 0xff] as number);
  return ~crc >>> 0;
}

/** `previous` is the checksum of the bytes before these. Browsers have no CRC-32 of their own. */
export const crc32: Crc32 = runtimeModule<{ readonly crc32?: Crc32 }>("node:zlib")?.crc32 ?? inJavaScript;
