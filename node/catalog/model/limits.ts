/**
 * How many entries a command is remembered for. A proposal with an older basis is refused, because a duplicate of it
 * could not be recognised any more.
 */
export const commandWindowEntries = 65_536;

/** The most commands in one entry. */
export const maxBatchCommands = 1024;

/** The longest label of a client, in UTF-16 units; the door refuses a longer one. */
export const maxLabelLength = 256;
/** The longest content type, in UTF-16 units; the door refuses a longer one. */
export const maxContentTypeLength = 1024;
/** The longest tag in a precondition, its quotes included; the door refuses a longer one. */
export const maxTagLength = 16_384;
/** The longest text among a file's attributes, in UTF-16 units; the door refuses a longer one. */
export const maxAttributeLength = 4096;
/** S3's own limit. */
export const maxFileParts = 10_000;
/** The longest sealed secret of a client. */
export const maxSealedSecretBytes = 256;
/** The largest encoded proposal; well below what one frame between nodes may hold. */
export const maxProposalBytes = 1 << 20;
