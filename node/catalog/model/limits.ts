/** Size limits for commands and catalog rows. The APIs reject input that exceeds them before it reaches the log. */

/**
 * The number of log entries for which a command's id is remembered. A proposal with an older basis is refused, because
 * a duplicate of it could go undetected.
 */
export const commandWindowEntries = 65_536;

/** The maximum number of commands in one log entry. */
export const maxBatchCommands = 1024;

/** The maximum length of a client's label, in UTF-16 units. */
export const maxLabelLength = 256;
/** The maximum length of a content type, in UTF-16 units. */
export const maxContentTypeLength = 1024;
/** The maximum length of an entity tag in a precondition, including its quotes. */
export const maxTagLength = 16_384;
/** The maximum length of a string in a file's attributes, in UTF-16 units. */
export const maxAttributeLength = 4096;
/** The maximum size of a bucket policy, as in S3. */
export const maxPolicyBytes = 20_480;
/** The maximum number of parts in a multipart upload, as in S3. */
export const maxFileParts = 10_000;
/** The maximum size of a client's sealed (encrypted) secret. */
export const maxSealedSecretBytes = 256;
/** The maximum size of an encoded proposal, well below the size limit of a frame between nodes. */
export const maxProposalBytes = 1 << 20;
