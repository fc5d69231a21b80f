/** Measures and splits data that is held as a list of byte chunks, without copying it. */

export function totalLength(chunks: readonly Uint8Array[]): number {
  return chunks.reduce((sum, { length }) => sum + length, 0);
}

/** Splits the chunks into groups of `sizeBytes` bytes; the last group may be smaller. Returns views, not copies. */
export function splitChunks(sizeBytes: number, chunks: readonly Uint8Array[]): readonly (readonly Uint8Array[])[] {
  const groups: Uint8Array[][] = [];
  let group: Uint8Array[] = [];
  let remainingBytes = 0;
  for (const chunk of chunks)
    for (let offset = 0; offset < chunk.length;) {
      if (remainingBytes === 0) {
        group = [];
        groups.push(group);
        remainingBytes = sizeBytes;
      }
      const view = chunk.subarray(offset, offset + remainingBytes);
      group.push(view);
      offset += view.length;
      remainingBytes -= view.length;
    }
  return groups;
}
