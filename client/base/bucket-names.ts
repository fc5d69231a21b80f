/** Amazon's rule for the names of buckets. A top-level folder with any other name is not listed through S3. */

const pattern = /^(?!\d+\.\d+\.\d+\.\d+$)(?!.*(?:\.\.|-\.|\.-))[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
const minLength = 3;
const maxLength = 63;

export const bucketNameRule = "3 to 63 characters from a-z, 0-9, . and -, with a letter or digit at each end";

/** A virtual bucket that contains all of a client's files, keyed by their full names. */
export const allFilesBucket = "all-files";

/** Whether S3 lists a top-level folder of this name, which is given without its `/`. */
export function isBucketName(name: string): boolean {
  return hasBucketSyntax(name) && name !== allFilesBucket;
}

/** Like `isBucketName`, but also true for the virtual bucket. */
export function hasBucketSyntax(name: string): boolean {
  return pattern.test(name);
}

/** Returns a bucket name that resembles `name`: `ferias-2026` for `Férias 2026`. The name may be in use. */
export function suggestBucketName(name: string): string {
  if (isBucketName(name.toLowerCase())) return name.toLowerCase();
  const plain = name.normalize("NFKD").replaceAll(/\p{M}/gu, "").toLowerCase();
  const words = plain.match(/[a-z0-9]+/g) ?? ["files"];
  const joined = words.join("-").slice(0, maxLength).replace(/-$/, "");
  return joined.length < minLength || joined === allFilesBucket ? `${joined}-bucket` : joined;
}

/** Suggests a public name for a folder: its path, reduced to the allowed characters and length. */
export function suggestPublicName(folder: string): string {
  return folder
    .normalize("NFKD")
    .replaceAll(/\p{Mark}/gu, "")
    .toLowerCase()
    .replaceAll(/[^a-z0-9.]+/g, "-")
    .replaceAll(/[-.]*\.[-.]*/g, ".")
    .slice(0, 63)
    .replaceAll(/^[-.]+|(?<![-.])[-.]+$/g, "");
}

/** The trash of a bucket that a person creates. */
export const defaultTrashDays = 30;
