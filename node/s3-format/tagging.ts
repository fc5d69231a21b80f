/** The document with the tags of an object or a bucket. */

import { checkTags } from "./object/attributes.ts";
import { documentShape, group, list, type Parsed, text } from "./xml/shape.ts";

export type Tags = Readonly<Record<string, string>>;

/** S3's limit for a bucket. `checkTags` enforces the lower limit for an object. */
const maxTags = 50;
export const tagSet = group({ Tag: list(group({ Key: text(), Value: text() }), maxTags, "InvalidTag") });
export const taggingDocument = documentShape("Tagging", { TagSet: tagSet });

/** @throws {S3Error} `InvalidTag` */
export function parseTagSet({ Tag = [] }: Parsed<typeof tagSet> = {}, target?: "bucket"): Tags {
  return checkTags(
    Tag.map(({ Key = "", Value = "" }) => [Key, Value]),
    target,
  );
}
