/**
 * Writes the XML responses of ListObjects and ListObjectVersions. For speed, it copies fields from the encoded catalog
 * rows into the output without decoding them.
 */

import { originalNameBytes } from "../../../catalog/model/names.ts";
import { modifiedAtOf } from "../../../catalog/model/record-updates.ts";
import { checksumAlgorithms, type FileRecord } from "../../../catalog/model/types.ts";
import { asListed, type ListedFile } from "../../../catalog/tables/listed-file.ts";
import { shownS3Tag } from "../../../encryption/digests.ts";
import type { ClusterKeys } from "../../../encryption/types.ts";
import { type XmlFields, xmlBegin, xmlEnd } from "../../../s3-format/xml/writer.ts";
import type { RemoteName } from "../../../service/remotes/types.ts";
import { DocumentWriter, type Escaping } from "../../document-writer.ts";
import { floorToSecondMs } from "../../headers/conditions.ts";
import { listedMetadata } from "../minio-compat.ts";
import { storageClassOf } from "../object/info.ts";

interface ListEnvelope {
  readonly root: string;
  /** The elements before and after the objects. */
  readonly before: XmlFields;
  readonly after: XmlFields;
}
interface ObjectFormat {
  /** Says which objects are listed with their metadata and tags. */
  readonly withMetadata: false | ((file: FileRecord) => boolean);
  /** The byte offset of the key in the UTF-8 of a file name. */
  readonly keyOffset: number;
  readonly escaping: Escaping;
  readonly defaultReplicas: number;
  readonly keys: ClusterKeys;
  readonly remotes?: readonly RemoteName[];
}
export interface ObjectList extends ListEnvelope, ObjectFormat {
  readonly objects: readonly FileRecord[];
  /** Elements to append to each object. */
  readonly extraFields: XmlFields;
}
export type VersionListEntry = {
  /** Elements to append to this entry. */
  readonly extraFields: XmlFields;
} & (
  | { readonly element: "Version"; readonly record: FileRecord }
  | { readonly element: "DeleteMarker"; readonly name: string }
);
export interface VersionList extends ListEnvelope, ObjectFormat {
  readonly entries: readonly VersionListEntry[];
}

/** A generous estimate of the XML size of a typical entry. */
const estimatedEntryBytes = 512;

const xml = (text: string): Buffer => Buffer.from(text);
const afterKey = xml("</Key><LastModified>");
const beforeTag = xml("</LastModified><ETag>&quot;");
const afterSha256 = xml("-1");
const afterTag = xml("&quot;</ETag><Size>");
const afterTagWith = new Map(
  checksumAlgorithms.map((algorithm) => [
    algorithm,
    xml(`&quot;</ETag><ChecksumAlgorithm>${algorithm.toUpperCase()}</ChecksumAlgorithm><Size>`),
  ]),
);

/** Returns the XML of an object listing. */
export function writeObjectList({ root, before, after, objects, extraFields, ...format }: ObjectList): Buffer {
  const list = new DocumentWriter(estimatedEntryBytes * objects.length + 4096, format.escaping);
  const writer = new ObjectWriter(list, format);
  const begin = xml("<Contents><Key>");
  const end = xml(xmlEnd("Contents", extraFields));
  list.raw(xml(xmlBegin(root, before)));
  for (const object of objects) {
    list.raw(begin);
    writer.write(asListed(object));
    list.raw(end);
  }
  list.raw(xml(xmlEnd(root, after)));
  return list.written;
}

/** Returns the XML of a listing of versions and delete markers. */
export function writeVersionList({ root, before, after, entries, ...format }: VersionList): Buffer {
  const list = new DocumentWriter(estimatedEntryBytes * entries.length + 4096, format.escaping);
  const writer = new ObjectWriter(list, format);
  list.raw(xml(xmlBegin(root, before)));
  for (const entry of entries) {
    const { element, extraFields } = entry;
    list.raw(xml(`<${element}><Key>`));
    if (entry.element === "Version") writer.write(asListed(entry.record));
    else writer.writeKey(Buffer.from(entry.name));
    list.raw(xml(element === "Version" ? xmlEnd(element, extraFields) : `</Key>${xmlEnd(element, extraFields)}`));
  }
  list.raw(xml(xmlEnd(root, after)));
  return list.written;
}

class ObjectWriter {
  readonly #list: DocumentWriter;
  readonly #format: ObjectFormat;
  readonly #classes = new Map<string, Buffer>();

  constructor(list: DocumentWriter, format: ObjectFormat) {
    this.#list = list;
    this.#format = format;
  }

  writeKey(bytes: Buffer, from = 0, to = bytes.length): void {
    this.#list.text({ bytes, from: from + this.#format.keyOffset, to });
  }

  /** Writes an object's elements, starting after the opening `<Key>` tag. */
  write(file: ListedFile): void {
    const list = this.#list;
    const { bytes, from, to } = originalNameBytes(file.rawName);
    this.writeKey(bytes, from, to);
    list.raw(afterKey);
    list.time(floorToSecondMs(modifiedAtOf(file)));
    list.raw(beforeTag);
    const { seal } = file;
    if (seal === undefined) writeEtag(list, file);
    else list.raw(xml(shownS3Tag(this.#format.keys, file)));
    const algorithm = file.checksumAlgorithm;
    list.raw((algorithm && afterTagWith.get(algorithm)) ?? afterTag);
    list.integer((seal ?? file).sizeBytes);
    list.raw(this.#classOf(file));
    const { withMetadata } = this.#format;
    if (withMetadata !== false && withMetadata(file)) list.raw(xml(listedMetadata(file)));
  }

  #classOf(file: ListedFile): Buffer {
    const name = storageClassOf(file, this.#format.defaultReplicas, this.#format.remotes);
    let storageClass = this.#classes.get(name);
    if (storageClass === undefined) {
      storageClass = xml(`</Size><StorageClass>${name}</StorageClass>`);
      this.#classes.set(name, storageClass);
    }
    return storageClass;
  }
}

/** Writes the same ETag that `etagOf` returns for a plain object. */
function writeEtag(list: DocumentWriter, { rawS3Tag, rawSha256 }: ListedFile): void {
  if (rawS3Tag !== undefined) return list.text(rawS3Tag);
  const { bytes, from } = rawSha256;
  list.hex({ bytes, from, to: from + 16 });
  list.raw(afterSha256);
}
