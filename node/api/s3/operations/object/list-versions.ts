/** The S3 operation ListObjectVersions, and the encoding of its pagination cursor in `version-id-marker`. */

import { version } from "../../../../base/ids.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { entryTypes } from "../../../../catalog/versions/history-entries.ts";
import { markerIdOf, versionIdOf } from "../../../../catalog/versions/s3-version-id.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import type { XmlFields } from "../../../../s3-format/xml/writer.ts";
import { versionRefOf } from "../../../../service/versions/list-versions.ts";
import type { S3ListItem, S3VersionsCursor } from "../../../../service/versions/s3-list.ts";
import { floorToSecondMs } from "../../../headers/conditions.ts";
import { isoTime } from "../../../iso-time.ts";
import { requireWholeListing } from "../../auth/whole-listing.ts";
import { requireStoredBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { ownerOf } from "../../object/info.ts";
import { ignoreNotFound, requireVersionId } from "../../object/versions.ts";
import { type VersionListEntry, writeVersionList } from "../../response/list-writer.ts";
import { sendXmlBytes } from "../../response/send.ts";
import { commonListFields, commonPrefixFields, keyOf, parseListParams } from "./list-objects.ts";

/** ListObjectVersions. Lists versions and delete markers, newest first for each key. */
export async function listVersions(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, bucket, grant, response } = exchange;
  const params = parseListParams(query);
  const { prefix, delimiter, maxKeys, escaping, withMetadata, encode } = params;
  const bucketPrefix = prefixOf(bucket);
  requireWholeListing(exchange, params);
  const keyMarker = query.get("key-marker") ?? "";
  const idMarker = query.get("version-id-marker") ?? "";
  const name = bucketPrefix + keyMarker;
  if (keyMarker === "" && idMarker !== "")
    throw new S3Error("InvalidArgument", "A version-id marker cannot be specified without a key marker.");
  const { items, next } = await options.service.versions.s3.list({
    grant,
    prefix: bucketPrefix + prefix,
    delimiter,
    // Always start after the bucket's own prefix: a file with that exact name is the bucket's empty marker, not an
    // object.
    after: name === "" ? undefined : await resolveCursor(options, exchange, name, idMarker),
    limit: maxKeys,
    isAborted: () => response.destroyed,
  });
  if (items.length === 0) await requireStoredBucket(options, exchange);
  const commonPrefixes = items.flatMap((item) => (item.type === "group" ? [item.prefix] : []));
  const Owner = ownerOf(grant);
  const versions = () =>
    items.flatMap((item) =>
      item.type !== "group" && item.entry.type === "version" ? versionRefOf(item.entry.record) : [],
    );
  const mayRead = withMetadata && (await grant.readableAmong(versions()));
  const body = writeVersionList({
    root: "ListVersionsResult",
    before: {
      ...commonListFields(exchange, params, next !== undefined),
      KeyMarker: encode(keyMarker),
      VersionIdMarker: idMarker,
      ...(next && { NextKeyMarker: encode(keyOf(exchange, next.name)), NextVersionIdMarker: encodeCursor(next) }),
    },
    after: commonPrefixFields(exchange, params, commonPrefixes),
    entries: items.flatMap((item) => (item.type === "group" ? [] : [toListEntry(item, Owner)])),
    withMetadata: mayRead && ((file) => mayRead(versionRefOf(file).name)),
    keyOffset: Buffer.byteLength(bucketPrefix),
    escaping,
    defaultReplicas: options.defaultReplicas,
    remotes: options.service.remotes.names(),
    keys: options.service.clusterKeys,
  });
  sendXmlBytes(exchange, body);
}

function toListEntry(
  { entry, isLatest: IsLatest }: Exclude<S3ListItem, { type: "group" }>,
  Owner: XmlFields,
): VersionListEntry {
  if (entry.type === "version")
    return {
      element: "Version",
      record: entry.record,
      extraFields: { Owner, VersionId: versionIdOf(entry.record), IsLatest },
    };
  const extraFields = {
    LastModified: isoTime(floorToSecondMs(entry.at)),
    Owner,
    VersionId: markerIdOf(entry),
    IsLatest,
  };
  return { element: "DeleteMarker", name: entry.name, extraFields };
}

/**
 * The format of a cursor. It holds log positions, so the listing can resume even if the entry has since been deleted.
 */
const cursorPattern = /^(\d{1,15})-(\d{1,15})(-gone|-moved)?$/;
const suffixes = { version: "", marker: "-gone", moved: "-moved" } as const;

function encodeCursor({ entry, current = 0 }: S3VersionsCursor): string | undefined {
  return entry && `${entry.position}-${current}${suffixes[entry.type]}`;
}

/**
 * Parses `version-id-marker`, which is either a cursor from `encodeCursor` or a version id.
 * @throws {S3Error} `InvalidArgument`
 */
async function resolveCursor(
  options: S3Options,
  { grant }: S3Exchange,
  name: string,
  marker: string,
): Promise<S3VersionsCursor> {
  if (marker === "") return { name };
  const [, position, current, suffix = ""] = cursorPattern.exec(marker) ?? [];
  const type = entryTypes.find((candidate) => suffixes[candidate] === suffix);
  if (position !== undefined && type !== undefined)
    return { name, entry: { type, position: version(Number(position)) }, current: Number(current) };
  const id = requireVersionId(marker);
  const entry = await ignoreNotFound(() => options.service.versions.s3.find(grant, name as FileName, id, "list"));
  return { name, entry: entry ?? (id.type === "marker" ? id : undefined) };
}
