/**
 * The XML schema of the request body of S3's PutBucketLifecycleConfiguration. `parse-rules.ts` validates the parsed
 * values.
 */

import { documentShape, group, list, type Parsed, text } from "../xml/shape.ts";

/** S3's limits. */
const maxRules = 1000;
const maxTags = 10;
/** More than the number of S3 storage classes. */
const maxTransitions = 10;

const value = text();
const tag = group({ Key: value, Value: value });
const sizes = { ObjectSizeGreaterThan: value, ObjectSizeLessThan: value };

/**
 * Accepts every S3 and MinIO element, because a disabled rule is stored and returned whatever it contains.
 * `parse-rules.ts` rejects unsupported elements in enabled rules.
 */
const rule = group({
  ID: value,
  Status: value,
  Prefix: value,
  Filter: group({
    Prefix: value,
    Tag: tag,
    ...sizes,
    And: group({ Prefix: value, Tag: list(tag, maxTags), ...sizes }),
  }),
  Expiration: group({ Days: value, Date: value, ExpiredObjectDeleteMarker: value, ExpiredObjectAllVersions: value }),
  Transition: list(group({ Days: value, Date: value, StorageClass: value }), maxTransitions),
  NoncurrentVersionExpiration: group({ NoncurrentDays: value, NewerNoncurrentVersions: value }),
  NoncurrentVersionTransition: list(
    group({ NoncurrentDays: value, NewerNoncurrentVersions: value, StorageClass: value }),
    maxTransitions,
  ),
  AbortIncompleteMultipartUpload: group({ DaysAfterInitiation: value }),
  DelMarkerExpiration: group({ Days: value }),
  AllVersionsExpiration: group({ Days: value, DeleteMarker: value }),
});

export const lifecycleDocument = documentShape("LifecycleConfiguration", {
  Rule: list(rule, maxRules),
  // MinIO notes here when the rules last changed. It has no effect.
  ExpiryUpdatedAt: value,
});

export type LifecycleDocument = Parsed<typeof lifecycleDocument>;
export type RuleElement = Parsed<typeof rule>;
