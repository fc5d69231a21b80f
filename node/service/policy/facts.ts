/** Gives the value of each condition key for a question. */

import type { FileAttributes } from "../../catalog/model/types.ts";
import { isListing } from "./actions.ts";
import { existingTagKey, listingKeys, requestTagKey, uploadKeys } from "./conditions.ts";
import type { Fact, Question } from "./decide.ts";

/** What the API knows about a request. */
export interface RequestFacts {
  /** Omitted if the node that took the request has checked it. */
  readonly connection?: ConnectionFacts;
  /** Only an S3 listing has them. */
  readonly listing?: ReadonlyMap<string, string>;
  readonly versionId?: string | undefined;
  /** The name that a copy reads. `checked` until it has been worked out. */
  readonly copySource?: { readonly name: string } | "checked" | undefined;
  /** S3's `x-amz-` headers. `checked` for the later requests of an upload in parts, which do not repeat them. */
  readonly headers?: Readonly<Record<string, string | readonly string[] | undefined>> | "checked";
  /** The canned ACL that the request's grants amount to, in headers or in a document. */
  readonly acl?: "public-read";
  /** The present time, for a request that lasts. */
  readonly nowMs?: number;
  /** There is no request, only a question about one. What that request would bring is unknown. */
  readonly isHypothetical?: boolean;
}

export interface ConnectionFacts {
  /** Undefined if the sender is unknown, as behind a proxy that is not trusted. */
  readonly sourceIp: string | undefined;
  readonly isSecure: boolean;
  readonly referer: string | undefined;
  readonly userAgent: string | undefined;
}

export interface FactSources extends RequestFacts {
  readonly userName: string | undefined;
  readonly nowMs: number;
  /** The tags of the current file. */
  readonly tagsOf: (name: string) => FileAttributes["tags"];
}

const msPerDay = 86_400_000;

const ofConnection: ReadonlyMap<string, (connection: ConnectionFacts) => string | undefined> = new Map([
  ["aws:sourceip", ({ sourceIp }: ConnectionFacts) => sourceIp?.replace(/^::ffff:(?=\d+\.)/i, "")],
  ["aws:securetransport", ({ isSecure }) => String(isSecure)],
  ["aws:referer", ({ referer }) => referer],
  ["aws:useragent", ({ userAgent }) => userAgent],
]);

const one = (value: string | readonly string[] | undefined): Fact =>
  value === undefined ? undefined : [String(value)];

export function factOf(key: string, sources: FactSources, question: Question, attributes?: FileAttributes): Fact {
  const { connection, listing, headers, versionId, copySource, nowMs } = sources;
  if (sources.isHypothetical === true && isUpToRequest(key, question)) return "unknown";
  const read = ofConnection.get(key);
  if (read !== undefined) return connection === undefined ? "checked" : factOfConnection(key, read(connection));
  if (key === "aws:username" || key === "aws:userid") return one(sources.userName);
  // Only people have claims, and `bindStatement` has decided their conditions.
  if (key.startsWith("jwt:")) return undefined;
  if (key === "aws:currenttime") return [new Date(nowMs).toISOString()];
  if (key === "aws:epochtime") return [String(Math.floor(nowMs / 1000))];
  if (listingKeys.includes(key))
    return one(listing && (listing.get(key.slice(3)) ?? (key === "s3:prefix" ? "" : undefined)));
  if (key === "s3:x-amz-copy-source") return copySource === "checked" ? copySource : one(copySource?.name);
  if (key === "s3:x-amz-acl" && sources.acl !== undefined) return [sources.acl];
  if (key.startsWith("s3:x-amz-")) return headers === "checked" ? headers : one(headers?.[key.slice(3)]);
  const isOfVersion = question.action?.includes("ObjectVersion") === true;
  if (key === "s3:versionid") return versionId === undefined && isOfVersion ? "unknown" : one(versionId);
  if (key.startsWith(existingTagKey)) {
    const mayBeOlder = (isOfVersion || versionId !== undefined) && question.isCurrent !== true;
    if (question.isPrefix || mayBeOlder) return "unknown";
    return tagIn(sources.tagsOf(question.name), key.slice(existingTagKey.length));
  }
  // Every write asks again with its attributes, in whatever form they came: see `requireAttributes`.
  if (attributes === undefined && question.action?.startsWith("s3:PutObject"))
    return question.isPrefix ? "unknown" : "checked";
  return factOfAttributes(key, attributes ?? {}, nowMs);
}

/** A request may lack a header, but it always has a sender. */
function factOfConnection(key: string, value: string | undefined): Fact {
  return value === undefined && key === "aws:sourceip" ? "unproven" : one(value);
}

/** Whether requests with this action and name can differ in the key's value. */
function isUpToRequest(key: string, { action }: Question): boolean {
  if (ofConnection.has(key) || key.startsWith("s3:x-amz-")) return true;
  if (listingKeys.includes(key))
    return action === "s3:ListBucketMultipartUploads" || (isListing(action) && key !== "s3:prefix");
  return action?.startsWith("s3:PutObject") === true && (uploadKeys.includes(key) || key.startsWith(requestTagKey));
}

function factOfAttributes(key: string, { tags = {}, retention, isHeld }: FileAttributes, nowMs: number): Fact {
  if (key.startsWith(requestTagKey)) return tagIn(tags, key.slice(requestTagKey.length));
  if (key === "s3:requestobjecttagkeys") return Object.keys(tags).length === 0 ? undefined : Object.keys(tags);
  if (key === "s3:object-lock-legal-hold") return isHeld === undefined ? undefined : [isHeld ? "ON" : "OFF"];
  // A time of 0 removes the retention.
  if (retention === undefined || retention.until === 0) return undefined;
  if (key === "s3:object-lock-mode") return [retention.mode.toUpperCase()];
  if (key === "s3:object-lock-retain-until-date") return [new Date(retention.until).toISOString()];
  return [String(Math.ceil((retention.until - nowMs) / msPerDay))];
}

function tagIn(tags: FileAttributes["tags"], name: string): Fact {
  return tags !== undefined && Object.hasOwn(tags, name) ? one(tags[name]) : undefined;
}
