import { checksumAlgorithms } from "../../catalog/attributes.ts";
import { modifiedAtOf } from "../../catalog/file-changes.ts";
import { asListed, type ListedFile } from "../../catalog/listed-file.ts";
import { nameBytesBefore } from "../../catalog/names.ts";
import type { FileRecord } from "../../catalog/types.ts";
import { wholeSecondMs } from "../conditions.ts";
import { type Escaping, TextBytes } from "../text-bytes.ts";
import { listedMetadata } from "./minio.ts";
import { storageClassOf } from "./object-facts.ts";
import { type XmlFields, xmlBegin, xmlEnd } from "./xml.ts";

interface ListFrame {
  readonly root: string;
  /** The elements before and after the objects. */
  readonly before: XmlFields;
  readonly behind: XmlFields;
}
interface ObjectTerms {
  readonly withMetadata: boolean;
  /** Where the key begins in the UTF-8 of a name. */
  readonly keyAt: number;
  readonly escaping: Escaping;
  readonly defaultReplicas: number;
}
export interface ObjectList extends ListFrame, ObjectTerms {
  readonly objects: readonly FileRecord[];
  /** The last fields of each object. */
  readonly more: XmlFields;
}
/** One line of a list of versions. */
export type VersionLine = {
  /** Its last fields. */
  readonly more: XmlFields;
} & (
  | { readonly element: "Version"; readonly record: FileRecord }
  | { readonly element: "DeleteMarker"; readonly name: string }
);
export interface VersionList extends ListFrame, ObjectTerms {
  readonly lines: readonly VersionLine[];
}

/** The size of a usual object, or more. */
const usualBytes = 512;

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

/** Writes a list of objects. For speed, their fields are copied from their rows without being decoded. */
export function objectList({ root, before, behind, objects, more, ...terms }: ObjectList): Buffer {
  const list = new TextBytes(usualBytes * objects.length + 4096, terms.escaping);
  const writer = new ObjectWriter(list, terms);
  const begin = xml("<Contents><Key>");
  const end = xml(xmlEnd("Contents", more));
  list.raw(xml(xmlBegin(root, before)));
  for (const object of objects) {
    list.raw(begin);
    writer.write(asListed(object));
    list.raw(end);
  }
  list.raw(xml(xmlEnd(root, behind)));
  return list.written;
}

/** The same of versions and delete markers. */
export function versionList({ root, before, behind, lines, ...terms }: VersionList): Buffer {
  const list = new TextBytes(usualBytes * lines.length + 4096, terms.escaping);
  const writer = new ObjectWriter(list, terms);
  list.raw(xml(xmlBegin(root, before)));
  for (const line of lines) {
    const { element, more } = line;
    list.raw(xml(`<${element}><Key>`));
    if (line.element === "Version") writer.write(asListed(line.record));
    else writer.writeKey(Buffer.from(line.name));
    list.raw(xml(element === "Version" ? xmlEnd(element, more) : `</Key>${xmlEnd(element, more)}`));
  }
  list.raw(xml(xmlEnd(root, behind)));
  return list.written;
}

class ObjectWriter {
  readonly #list: TextBytes;
  readonly #terms: ObjectTerms;
  readonly #classes = new Map<number, Buffer>();

  constructor(list: TextBytes, terms: ObjectTerms) {
    this.#list = list;
    this.#terms = terms;
  }

  writeKey(bytes: Buffer, from = 0, to = bytes.length): void {
    this.#list.text({ bytes, from: from + this.#terms.keyAt, to });
  }

  /** Everything behind the beginning of the key. */
  write(file: ListedFile): void {
    const list = this.#list;
    const { bytes, from, to } = nameBytesBefore(file.rawName);
    this.writeKey(bytes, from, to);
    list.raw(afterKey);
    list.time(wholeSecondMs(modifiedAtOf(file)));
    list.raw(beforeTag);
    writeTag(list, file);
    const algorithm = file.checksumAlgorithm;
    list.raw((algorithm && afterTagWith.get(algorithm)) ?? afterTag);
    list.whole(file.sizeBytes);
    list.raw(this.#classOf(file));
    if (this.#terms.withMetadata) list.raw(xml(listedMetadata(file)));
  }

  #classOf(file: ListedFile): Buffer {
    let storageClass = this.#classes.get(file.replicas);
    if (storageClass === undefined) {
      const name = storageClassOf(file, this.#terms.defaultReplicas);
      storageClass = xml(`</Size><StorageClass>${name}</StorageClass>`);
      this.#classes.set(file.replicas, storageClass);
    }
    return storageClass;
  }
}

/** Writes what `tagOf` returns. */
function writeTag(list: TextBytes, { rawS3Tag, rawSha256 }: ListedFile): void {
  if (rawS3Tag !== undefined) return list.text(rawS3Tag);
  const { bytes, from } = rawSha256;
  list.hex({ bytes, from, to: from + 16 });
  list.raw(afterSha256);
}
