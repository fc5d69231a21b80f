/** Detects the character encoding of a text file and decodes the file for the preview. */

/**
 * Decodes the start of a text with the first encoding that works: that of its byte-order mark, the charset in its
 * content type, UTF-8, Windows-1252. A truncated last character is dropped.
 */
export function decodeText(bytes: Uint8Array, contentType: string): string {
  const declared = /;\s*charset="?([^\s";]+)/i.exec(contentType)?.[1];
  for (const charset of [bomCharset(bytes), declared, "utf-8"]) {
    const text = charset === undefined ? undefined : decode(bytes, charset);
    if (text !== undefined) return text;
  }
  return new TextDecoder("windows-1252").decode(bytes);
}

function bomCharset([first, second, third]: Uint8Array): string | undefined {
  if (first === 0xef && second === 0xbb && third === 0xbf) return "utf-8";
  if (first === 0xff && second === 0xfe) return "utf-16le";
  return first === 0xfe && second === 0xff ? "utf-16be" : undefined;
}

/** Returns undefined if the bytes are invalid in this charset, or if the browser does not know the charset. */
function decode(bytes: Uint8Array, charset: string): string | undefined {
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes, { stream: true });
  } catch {
    return undefined;
  }
}
