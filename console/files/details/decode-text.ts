/** Decodes a text file for the preview. */

/**
 * Returns undefined if the bytes are not UTF-8. A byte order mark is dropped. So is half a character at the end, if the
 * bytes are only the start of the file.
 */
export function decodeText(bytes: Uint8Array, { isComplete }: { readonly isComplete: boolean }): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: !isComplete });
  } catch {
    return undefined;
  }
}
