/**
 * The keywords of the pax records in which deposito stores SHA-256 digests in a tar archive. tar's own checksum covers
 * only the 512-byte header. It covers neither the file's content nor the pax records (long names, metadata,
 * preconditions).
 */

/** The prefix of all of deposito's pax keywords. */
export const recordPrefix = "DEPOSITO.";

/** The sha256 of the entry's bytes, in hex. */
export const sha256Keyword = `${recordPrefix}sha256`;

/**
 * The sha256, in hex, of the other records in the same pax header. This record comes first, so that damage to another
 * record cannot hide it.
 */
export const recordsSha256Keyword = `${recordPrefix}records-sha256`;
