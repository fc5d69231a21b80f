/** Rounds the disk usage shown to clients, because exact numbers would reveal the size of other clients' deposits. */

/** Rounds to two significant digits and to whole megabytes. Rounds down, so that free space is never overstated. */
export function approximateBytes(bytes: number): number {
  const step = Math.max(1e6, 10 ** (Math.floor(Math.log10(bytes || 1)) - 1));
  return Math.floor(bytes / step) * step;
}
