/** Reads how long a file or one of its versions is locked. */

/** Returns the end of the lock: 0 without a lock, and infinite under a legal hold. */
export function lockEndMs({ lockedUntil }: { readonly lockedUntil?: string | null | undefined }): number {
  if (lockedUntil === undefined) return 0;
  return lockedUntil === null ? Number.POSITIVE_INFINITY : Date.parse(lockedUntil);
}
