/** How S3's buckets and keys map to file names. */

/** S3 shows all files in a bucket of this name, so it is no prefix of theirs. Clients have it in `bucket-names.ts`. */
export const allFilesBucket = "all-files";

export interface ObjectName {
  readonly bucket: string;
  readonly key: string;
}

/** Returns the name prefix that all files of a bucket share. */
export function prefixOf(bucket: string): string {
  return bucket === allFilesBucket ? "" : `${bucket}/`;
}
