/** The bytes of all chunks together. */
export function totalLength(chunks: readonly Uint8Array[]): number {
  return chunks.reduce((sum, { length }) => sum + length, 0);
}

/** The same bytes, not copied, in groups of `sizeBytes`; the last one may have fewer. */
export function splitChunks(sizeBytes: number, chunks: readonly Uint8Array[]): readonly (readonly Uint8Array[])[] {
  const groups: Uint8Array[][] = [];
  let group: Uint8Array[] = [];
  let remainingBytes = 0;
  for (const chunk of chunks)
    for (let offset = 0; offset < chunk.length; ) {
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
