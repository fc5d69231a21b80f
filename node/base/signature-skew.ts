/** How far the time of an S3 signature may be from the clock of the store that checks it. */
export const maxSkewMs = 15 * 60_000;
