/**
 * The S3 operation GetObjectAttributes, which returns an object's ETag, checksum, parts, storage class and size without
 * its data.
 */

import { modifiedAtOf } from "../../../../catalog/model/record-updates.ts";
import { sizeOf } from "../../../../catalog/model/seal.ts";
import type { FileAttributes } from "../../../../catalog/model/types.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { checksumElement, checksumElements, partChecksum } from "../../../../s3-format/object/checksums.ts";
import type { XmlFields } from "../../../../s3-format/xml/writer.ts";
import { floorToSecondMs } from "../../../headers/conditions.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { keyToRead } from "../../object/encryption.ts";
import { attributesOf, etagOf, storageClassOf } from "../../object/info.ts";
import { requestedRecord, versionIdHeaders } from "../../object/versions.ts";
import { sendXml } from "../../response/send.ts";

const maxPartsPerPage = 1000;

function describeParts({ request }: S3Exchange, attributes: FileAttributes, sizes: readonly number[]): XmlFields {
  const parseNumberHeader = (field: string, fallback: number) => {
    const text = String(request.headers[field] ?? fallback);
    if (!/^\d{1,5}$/.test(text)) throw new S3Error("InvalidArgument", `${field} must be a number`);
    return Number(text);
  };
  const after = parseNumberHeader("x-amz-part-number-marker", 0);
  const max = Math.min(parseNumberHeader("x-amz-max-parts", maxPartsPerPage), maxPartsPerPage);
  const page = sizes.slice(after, after + max).map((Size, index) => {
    const PartNumber = after + index + 1;
    const checksum = partChecksum(attributes, PartNumber);
    const checksumFields = checksum &&
      attributes.checksum && { [checksumElement(attributes.checksum.algorithm)]: checksum };
    return { ...checksumFields, PartNumber, Size };
  });
  return {
    PartsCount: sizes.length,
    PartNumberMarker: after,
    NextPartNumberMarker: page.length === 0 ? undefined : after + page.length,
    MaxParts: max,
    IsTruncated: page.length > 0 && after + page.length < sizes.length,
    Part: page,
  };
}

const attributeNames = ["ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"];

/** GetObjectAttributes. Returns only the attributes that `x-amz-object-attributes` lists. */
export async function getObjectAttributes(options: S3Options, exchange: S3Exchange): Promise<void> {
  const field = exchange.request.headers["x-amz-object-attributes"];
  const requested = String(field ?? "")
    .split(",")
    .map((name) => name.trim());
  if (requested.some((name) => !attributeNames.includes(name)))
    throw new S3Error(
      "InvalidArgument",
      `x-amz-object-attributes must list one or more of ${attributeNames.join(", ")}`,
    );
  await requireBucket(options, exchange);
  const record = await requestedRecord(options, exchange);
  const attributes = attributesOf(options, record, keyToRead(options, exchange.request, record));
  const { checksum, partSizes } = attributes;
  const fields = {
    ETag: etagOf(options, record),
    Checksum: checksum && checksumElements(checksum),
    ObjectParts: partSizes && describeParts(exchange, attributes, partSizes),
    StorageClass: storageClassOf(record, options.defaultReplicas, record.remote && options.service.remotes.names()),
    ObjectSize: sizeOf(record),
  };
  sendXml(
    exchange,
    "GetObjectAttributesResponse",
    Object.fromEntries(Object.entries(fields).filter(([name]) => requested.includes(name))),
    {
      "Last-Modified": new Date(floorToSecondMs(modifiedAtOf(record))).toUTCString(),
      ...versionIdHeaders(options, exchange, record),
    },
  );
}
