import { version } from "../../../base/ids.ts";
import { entryTypes } from "../../../catalog/history/entries.ts";
import type { FileName } from "../../../catalog/names.ts";
import type { ListedVersion, VersionsCursor } from "../../../depot/history/s3-list.ts";
import { markerIdOf, versionIdOf } from "../../../depot/history/version-id.ts";
import { wholeSecondMs } from "../../conditions.ts";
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
  const { lines, next } = await options.depot.versions.s3.list({
    grant,
    prefix: bucketPrefix + prefix,
    delimiter,
    // The empty file that marks the bucket has this very name, and is no object of it.
    after: name === "" ? undefined : await placeIn(options, exchange, name, idMarker),
    limit: maxKeys,
    hasLeft: () => response.destroyed,
  });
  if (lines.length === 0) await requireBucket(options, exchange);
  const groups = lines.flatMap((line) => (line.type === "group" ? [line.prefix] : []));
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
    lines: lines.flatMap((line) => (line.type === "group" ? [] : [lineOf(line, Owner)])),
    withMetadata,
    keyAt: Buffer.byteLength(bucketPrefix),
    escaping,
    defaultReplicas: options.defaultReplicas,
  });
  sendXmlBytes(exchange, body);
}

function lineOf(
  { entry, isLatest: IsLatest }: Exclude<ListedVersion, { type: "group" }>,
  Owner: XmlFields,
): VersionLine {
  if (entry.type === "version")
    return {
      element: "Version",
      record: entry.record,
      more: { Owner, VersionId: versionIdOf(entry.record), IsLatest },
    };
  const more = { LastModified: isoTime(wholeSecondMs(entry.at)), Owner, VersionId: markerIdOf(entry), IsLatest };
  return { element: "DeleteMarker", name: entry.name, more };
}

/** Where a list goes on. A position tells that also when its entry was deleted since. */
const cursorText = /^(\d{1,15})-(\d{1,15})(-gone|-moved)?$/;
const suffixes = { version: "", marker: "-gone", moved: "-moved" } as const;

function textOf({ entry, current = 0 }: VersionsCursor): string | undefined {
  return entry && `${entry.position}-${current}${suffixes[entry.type]}`;
}

/** The marker may also be the id of a version. @throws {S3Error} `InvalidArgument` */
async function placeIn(
  options: S3Options,
  { grant }: S3Exchange,
  name: string,
  marker: string,
): Promise<VersionsCursor> {
  if (marker === "") return { name };
  const [, position, current, suffix = ""] = cursorText.exec(marker) ?? [];
  const type = entryTypes.find((each) => suffixes[each] === suffix);
  if (position !== undefined && type !== undefined)
    return { name, entry: { type, position: version(Number(position)) }, current: Number(current) };
  const id = versionIn(marker);
  const entry = await unlessMissing(() => options.depot.versions.s3.find(grant, name as FileName, id));
  return { name, entry: entry ?? (id.type === "marker" ? id : undefined) };
}
