/** The document of a bucket's versioning state. */

import type { S3Versions } from "../../catalog/tables/rules.ts";
import { S3Error } from "../errors.ts";
import { documentShape, type Parsed, text, unsupported } from "../xml/shape.ts";

const mfaDelete = unsupported("use an add-only key", ["", "Disabled"]);
const wholeBucketAdvice =
  "versioning applies to the whole bucket; a lifecycle rule can expire the versions under a prefix";
export const versioningDocument = documentShape("VersioningConfiguration", {
  Status: text(),
  MfaDelete: mfaDelete,
  // The remaining elements are MinIO extensions. Some MinIO libraries use this spelling of `MfaDelete`.
  MFADelete: mfaDelete,
  ExcludedPrefixes: unsupported(wholeBucketAdvice),
  ExcludeFolders: unsupported(wholeBucketAdvice, ["", "false"]),
  PurgeOnDelete: unsupported("delete versions by their ids", ["", "false"]),
});

/** @throws {S3Error} `MalformedXML` */
export function parseVersioning({ Status: status }: Parsed<typeof versioningDocument>): S3Versions {
  if (status === "Enabled" || status === "Suspended") return status === "Enabled" ? "enabled" : "suspended";
  throw new S3Error("MalformedXML", "Status must be Enabled or Suspended");
}
