/**
 * The used or free bytes of a disk as any client may see them: two digits, and whole megabytes, since exact numbers would tell
 * the size of other clients' deposits. Rounded down, so that no more room is promised than there is.
 */
export function approximateBytes(bytes: number): number {
  const step = Math.max(1e6, 10 ** (Math.floor(Math.log10(bytes || 1)) - 1));
  return Math.floor(bytes / step) * step;
}
