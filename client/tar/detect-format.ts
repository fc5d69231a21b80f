import { hexOf } from "../base/sha256.ts";

/** The compressions that a node accepts around a tar archive. */
export type Compression = "gzip" | "zstd";

/** The first bytes, in hex, of formats that users send in place of a plain tar archive. */
const signatures = {
  gzip: /^1f8b08/,
  // A frame, or a skippable frame, with which pzstd begins.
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

/** The format of a file that begins with these bytes; undefined if it is not known. */
export function detectFormat(firstBytes: Uint8Array): string | undefined {
  const hex = hexOf(firstBytes.subarray(0, signatureBytes));
  return Object.entries(signatures).find(([, signature]) => signature.test(hex))?.[0];
}
