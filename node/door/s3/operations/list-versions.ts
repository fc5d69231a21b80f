import { version } from "../../../base/ids.ts";
import { originOf } from "../../../catalog/file-changes.ts";
import type { FileName } from "../../../catalog/names.ts";
import type { ListedVersion, VersionsPlace } from "../../../depot/s3-versions/list.ts";
import { markerIdOf, versionIdOf } from "../../../depot/s3-versions/version-id.ts";
import { isoTime } from "../../iso-time.ts";
import { sendXmlBytes } from "../answer.ts";
import { S3Error } from "../errors.ts";
import { prefixOf, requireBucket, type S3Exchange, type S3Options } from "../exchange.ts";
import { ownerOf } from "../object-facts.ts";
import { type VersionLine, versionList } from "../object-list.ts";
import { unlessMissing, versionIn } from "../object-version.ts";
import type { XmlFields } from "../xml.ts";
import { groupsOf, headOf, keyOf, wantedBy } from "./list-objects.ts";

/** ListObjectVersions: versions and delete markers, the newest of each object first. */
export async function listVersions(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { query, bucket, grant, response } = exchange;
  const wanted = wantedBy(query);
  const { prefix, delimiter, maxKeys, escaping, withMetadata, encode } = wanted;
  const bucketPrefix = prefixOf(bucket);
  const keyMarker = query.get("key-marker") ?? "";
  const idMarker = query.get("version-id-marker") ?? "";
  const name = bucketPrefix + keyMarker;
  if (keyMarker === "" && idMarker !== "")
    throw new S3Error("InvalidArgument", "A version-id marker cannot be specified without a key marker.");
  const { entries, next } = await options.depot.versions.s3.list({
    grant,
    prefix: bucketPrefix + prefix,
    delimiter,
    // The empty file that marks the bucket has this very name, and is no object of it.
    after: name === "" ? undefined : await placeIn(options, exchange, name, idMarker),
    limit: maxKeys,
    hasLeft: () => response.destroyed,
  });
  if (entries.length === 0) await requireBucket(options, exchange);
  const groups = entries.flatMap((entry) => (entry.type === "group" ? [entry.prefix] : []));
  const Owner = ownerOf(grant);
  const body = versionList({
    root: "ListVersionsResult",
    before: {
      ...headOf(exchange, wanted, next !== undefined),
      KeyMarker: encode(keyMarker),
      VersionIdMarker: idMarker,
      ...(next && { NextKeyMarker: encode(keyOf(exchange, next.name)), NextVersionIdMarker: textOf(next) }),
    },
    behind: groupsOf(exchange, wanted, groups),
    lines: entries.flatMap((entry) => (entry.type === "group" ? [] : [lineOf(entry, Owner)])),
    withMetadata,
    keyAt: Buffer.byteLength(bucketPrefix),
    escaping,
    defaultReplicas: options.defaultReplicas,
  });
  sendXmlBytes(exchange, body);
}

function lineOf(entry: Exclude<ListedVersion, { type: "group" }>, Owner: XmlFields): VersionLine {
  const { record, isLatest: IsLatest, type } = entry;
  if (type === "version")
    return { element: "Version", record, more: { Owner, VersionId: versionIdOf(record), IsLatest } };
  const LastModified = isoTime(record.ended?.at ?? record.updatedAt);
  return { element: "DeleteMarker", record, more: { LastModified, Owner, VersionId: markerIdOf(record), IsLatest } };
}

/** Where a list goes on: the version of the deposit tells it also when that one was deleted since. */
const placeText = /^(\d{1,16})-(\d{1,16})(-gone)?$/;

function textOf({ at }: VersionsPlace): string | undefined {
  return at && `${at.version}-${at.file ?? 0}${at.isMarker ? "-gone" : ""}`;
}

/** The marker may also be the id of a version. @throws {S3Error} `InvalidArgument` */
async function placeIn(
  options: S3Options,
  { grant }: S3Exchange,
  name: string,
  marker: string,
): Promise<VersionsPlace> {
  if (marker === "") return { name };
  const [, digits, file, gone] = placeText.exec(marker) ?? [];
  if (digits !== undefined)
    return { name, at: { version: version(Number(digits)), isMarker: gone !== undefined, file: Number(file) } };
  const id = versionIn(marker);
  const record = await unlessMissing(() => options.depot.versions.s3.find(grant, name as FileName, id));
  return record === undefined
    ? { name }
    : { name, at: { version: originOf(record).version, isMarker: id.type === "marker" } };
}
