/**
 * Recognizes compression and archive formats by their magic bytes, so that an upload which is not a plain tar archive
 * can be decompressed or refused with a clear message.
 */

import { hexOf } from "../base/sha256.ts";

/** The compression formats in which a node accepts a tar archive. */
export type Compression = "gzip" | "zstd";

/** The magic bytes, in hex, of formats that users send instead of a plain tar archive. */
const signatures = {
  gzip: /^1f8b08/,
  // A regular frame, or the skippable frame that pzstd writes first.
  zstd: /^(?:28b52ffd|5.2a4d18)/,
  bzip2: /^425a683[1-9]/,
  xz: /^fd377a58/,
  lzma: /^5d0000/,
  lzip: /^4c5a4950/,
  lzop: /^894c5a4f/,
  lz4: /^0(?:422|221)4[cd]18/,
  compress: /^1f9d/,
  zip: /^504b0(?:304|506)/,
  "7z": /^377abcaf/,
  rar: /^52617221/,
} as const;

/** `detectFormat` needs this many bytes. */
export const signatureBytes = 4;

/** Returns the format of a file that starts with these bytes, or undefined if the format is unknown. */
export function detectFormat(firstBytes: Uint8Array): string | undefined {
  const hex = hexOf(firstBytes.subarray(0, signatureBytes));
  return Object.entries(signatures).find(([, signature]) => signature.test(hex))?.[0];
}
