/**
 * Digests in pax records. tar itself has a checksum only for the 512 bytes of a header, which leaves out the file's bytes
 * and everything in pax records: long names, metadata, conditions.
 */

/** The keywords of deposito's own records begin with this. */
export const recordPrefix = "DEPOSITO.";

/** The sha256 of the entry's bytes, in hex. */
export const sha256Keyword = `${recordPrefix}sha256`;

/** The sha256, in hex, of the records that follow this one in its pax header. It comes first, so that no damage hides it. */
export const recordsSha256Keyword = `${recordPrefix}records-sha256`;
