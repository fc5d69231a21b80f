/** An event about a file, as webhooks and listeners get it. */

import type { ClientId } from "../../base/ids.ts";
import type { FileName } from "../model/names.ts";
import type { FileRecord, WallMs } from "../model/types.ts";

/** S3's names without their `s3:`. The array index is stored. */
export const eventNames = [
  "ObjectCreated:Put",
  "ObjectCreated:Post",
  "ObjectCreated:Copy",
  "ObjectCreated:CompleteMultipartUpload",
  "ObjectCreated:PutTagging",
  "ObjectCreated:DeleteTagging",
  "ObjectCreated:PutRetention",
  "ObjectCreated:PutLegalHold",
  "ObjectRemoved:Delete",
  "ObjectRemoved:DeleteMarkerCreated",
] as const;
export type EventName = (typeof eventNames)[number];

/** What only the coordinator knows about the request behind a command. */
export interface EventRequest {
  readonly id?: string | undefined;
  readonly address?: string | undefined;
  readonly userAgent?: string | undefined;
}

export interface FileEvent {
  readonly name: EventName;
  readonly clientId: ClientId;
  /** The visible name, with its bucket, even if the version is noncurrent. */
  readonly file: FileName;
  readonly at: WallMs;
  /** The version after the change, for `ObjectCreated`. In the outbox it has the visible name and no holders. */
  readonly record?: FileRecord | undefined;
  readonly versionId?: string | undefined;
  /** The public id of the key that made the change. Expiry and anonymous requests have none. */
  readonly principal?: string | undefined;
  readonly request?: EventRequest | undefined;
}
