/**
 * The S3 operations ListObjects and ListObjectsV2, and the parameter parsing and response fields that they share with
 * ListObjectVersions.
 */

import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { modifiedAtOf } from "../../../../catalog/model/record-updates.ts";
import type { FileRecord } from "../../../../catalog/model/types.ts";
import type { XmlFields } from "../../../../s3-format/xml/writer.ts";
import type { ListPage } from "../../../../service/read/list-types.ts";
import { floorToSecondMs } from "../../../headers/conditions.ts";
import { isoTime } from "../../../iso-time.ts";
import { requireWholeListing } from "../../auth/whole-listing.ts";
import { requireStoredBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { ownerOf } from "../../object/info.ts";
import {
  decodeContinuationToken,
  encodeContinuationToken,
  type NameEncoding,
  parseEncodingType,
  parseNumberParam,
} from "../../request/pagination.ts";
import { writeObjectList } from "../../response/list-writer.ts";
import { sendXmlBytes } from "../../response/send.ts";

const maxKeysPerPage = 1000;

/** The query parameters that all object listings share. */
export interface ListParams extends NameEncoding {
  readonly prefix: string;
  readonly delimiter: string | undefined;
  readonly maxKeys: number;
  /** Whether the listing includes each object's metadata headers. */
  readonly withMetadata: boolean;
}

export async function listObjectsV2(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query } = exchange;
  const params = parseListParams(query);
  const token = query.get("continuation-token");
  const startAfter = query.get("start-after");
  const after = token === undefined || token === "" ? startAfter : decodeContinuationToken(token);
  const page = await listPage(options, exchange, params, after);
  await sendList(
    options,
    exchange,
    page,
    params,
    { withOwner: query.get("fetch-owner") === "true" },
    {
      KeyCount: page.records.length + page.prefixes.length,
      ContinuationToken: token,
      NextContinuationToken: page.next === undefined ? undefined : encodeContinuationToken(keyOf(exchange, page.next)),
      StartAfter: startAfter === undefined ? undefined : params.encode(startAfter),
    },
  );
}

/** ListObjects, the original version of the operation, which older S3 clients use. */
export async function listObjects(options: S3Options, exchange: S3Exchange): Promise<void> {
  const params = parseListParams(exchange.query);
  const marker = exchange.query.get("marker") ?? "";
  const page = await listPage(options, exchange, params, marker === "" ? undefined : marker);
  // S3 omits `NextMarker` when there is no delimiter, since the last key serves as the marker. Some clients expect it
  // anyway.
  const next = page.next === undefined ? undefined : params.encode(keyOf(exchange, page.next));
  const fields = { Marker: params.encode(marker), NextMarker: next };
  await sendList(options, exchange, page, params, { withOwner: true }, fields);
}

export function parseListParams(query: ReadonlyMap<string, string>): ListParams {
  return {
    prefix: query.get("prefix") ?? "",
    delimiter: query.get("delimiter") || undefined,
    maxKeys: Math.min(parseNumberParam(query, "max-keys", maxKeysPerPage), maxKeysPerPage),
    ...parseEncodingType(query),
    withMetadata: query.get("metadata") === "true",
  };
}

/** Which keys a page of a listing holds. */
type ListScope = Pick<ListParams, "prefix" | "delimiter" | "maxKeys">;

/** Reads the page that follows the key `after`. @throws {S3Error} `NoSuchBucket` */
export async function listPage(
  options: S3Options,
  exchange: S3Exchange,
  params: ListScope,
  after: string | undefined,
): Promise<ListPage> {
  const { prefix, delimiter, maxKeys } = params;
  const { grant, bucket, response } = exchange;
  const bucketPrefix = prefixOf(bucket);
  requireWholeListing(exchange, params);
  const page =
    maxKeys === 0
      ? { records: [], prefixes: [], next: undefined }
      : await options.service.list({
          grant,
          prefix: bucketPrefix + prefix,
          delimiter,
          // Always start after the bucket's own prefix: a file with that exact name is the bucket's empty marker, not
          // an object.
          after:
            bucketPrefix === "" && after === undefined
              ? undefined
              : bucketPrefix + truncateToCommonPrefix(after ?? "", params),
          limit: maxKeys,
          isAborted: () => response.destroyed,
        });
  if (page.records.length === 0 && page.prefixes.length === 0) await requireStoredBucket(options, exchange);
  return page;
}

/**
 * If `after` falls under a common prefix, returns that prefix. A common prefix sorts before its keys, so a listing that
 * resumes from one of those keys must skip it.
 */
function truncateToCommonPrefix(after: string, { prefix, delimiter }: ListScope): string {
  const index = delimiter === undefined || !after.startsWith(prefix) ? -1 : after.indexOf(delimiter, prefix.length);
  return index === -1 ? after : after.slice(0, index + (delimiter ?? "").length);
}

async function sendList(
  { defaultReplicas, service }: S3Options,
  exchange: S3Exchange,
  page: ListPage,
  params: ListParams,
  { withOwner }: { readonly withOwner: boolean },
  fields: XmlFields,
): Promise<void> {
  const { grant, bucket } = exchange;
  const { escaping, withMetadata } = params;
  const isOwner = grant.anonymous === undefined;
  const mayRead = withMetadata && isOwner && (await grant.readableAmong(page.records));
  const body = writeObjectList({
    root: "ListBucketResult",
    before: { ...commonListFields(exchange, params, page.next !== undefined), ...fields },
    after: commonPrefixFields(exchange, params, page.prefixes),
    objects: page.records,
    extraFields: { Owner: withOwner && isOwner ? ownerOf(grant) : undefined },
    withMetadata: mayRead && (({ name }) => mayRead(name)),
    keyOffset: Buffer.byteLength(prefixOf(bucket)),
    escaping,
    defaultReplicas,
    remotes: service.remotes.names(),
    keys: service.clusterKeys,
  });
  sendXmlBytes(exchange, body);
}

/** Returns the response fields that all object listings share, most of which echo the request. */
export function commonListFields({ grant, bucket }: S3Exchange, params: ListParams, IsTruncated: boolean): XmlFields {
  const { prefix, delimiter, maxKeys, encode, encodingType } = params;
  return {
    Name: grant.anonymous?.name ?? bucket,
    Prefix: encode(prefix),
    Delimiter: delimiter === undefined ? undefined : encode(delimiter),
    MaxKeys: maxKeys,
    EncodingType: encodingType,
    IsTruncated,
  };
}

export function commonPrefixFields(
  exchange: S3Exchange,
  { encode }: ListParams,
  prefixes: readonly string[],
): XmlFields {
  return { CommonPrefixes: prefixes.map((name) => ({ Prefix: encode(keyOf(exchange, name)) })) };
}

export function lastModified(record: FileRecord): string {
  return isoTime(floorToSecondMs(modifiedAtOf(record)));
}

export function keyOf({ bucket }: S3Exchange, name: string): string {
  return name.slice(prefixOf(bucket).length);
}
