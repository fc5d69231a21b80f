/**
 * Serializes a list of file records to JSON. It is a fast path for large listings, and must produce the same fields as
 * `record-json.ts`.
 */

import type { FileName } from "../../../catalog/model/names.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import { asListed, type ListedFile } from "../../../catalog/tables/listed-file.ts";
import { shownSha256, staysMasked } from "../../../encryption/digests.ts";
import type { ClusterKeys } from "../../../encryption/types.ts";
import type { HealthView } from "../../../service/file-health/types.ts";
import { createEscaping, DocumentWriter } from "../../document-writer.ts";
import { attributesJson } from "../../headers/file-metadata.ts";
import { encryptionNames, healthJson, lockJson } from "./record-json.ts";

/** A generous estimate for a typical record with three replicas. */
const typicalRecordBytes = 640;
const jsonEscaping = createEscaping(/[^\0-\x1f"\\]/, (text) => JSON.stringify(text).slice(1, -1));

const json = (text: string): Buffer => Buffer.from(text);
const prefixes = {
  name: json('{"name":"'),
  size: json('","size":'),
  sha256: json(',"sha256":"'),
  contentType: json('","contentType":"'),
  replicas: json('","replicas":'),
  version: json(',"version":'),
  etag: json(',"etag":"\\"'),
  createdAt: json('\\"","createdAt":"'),
  updatedAt: json('","updatedAt":"'),
  modifiedAt: json('","modifiedAt":"'),
  health: json('",'),
};
const masked = json(',"masked":true');
const explicitReplicas = json(',"explicitReplicas":true');
const comma = json(",");

/**
 * Returns `{"records":[…], …rest}`. For speed, each file's fields are copied from its catalog row without decoding, and
 * identical health values are formatted only once. Attributes are left out unless `mayRead` holds.
 */
export function serializeRecordList(
  records: readonly FileRecord[],
  { healthView, clusterKeys }: { readonly healthView: HealthView; readonly clusterKeys: ClusterKeys },
  rest: object,
  mayRead: (name: FileName) => boolean = () => true,
): Buffer {
  const writer = new DocumentWriter(typicalRecordBytes * records.length + 4096, jsonEscaping);
  const healthCache = new HealthJsonCache(healthView);
  writer.raw(json('{"records":['));
  for (const [index, record] of records.entries()) {
    if (index > 0) writer.raw(comma);
    writeFile(writer, asListed(record), healthCache, clusterKeys, mayRead);
  }
  writer.raw(json(`],${JSON.stringify(rest).slice(1)}`));
  return writer.written;
}

function writeFile(
  writer: DocumentWriter,
  file: ListedFile,
  healthCache: HealthJsonCache,
  keys: ClusterKeys,
  mayRead: (name: FileName) => boolean,
): void {
  const { seal } = file;
  const sha256 = seal === undefined ? file.rawSha256 : sliceOf(shownSha256(keys, file.blob));
  writer.raw(prefixes.name);
  writer.text(file.rawName);
  writer.raw(prefixes.size);
  writer.integer((seal ?? file).sizeBytes);
  writer.raw(prefixes.sha256);
  writer.hex(sha256);
  writer.raw(prefixes.contentType);
  writer.text(file.rawContentType);
  writer.raw(prefixes.replicas);
  writer.integer(file.replicas);
  if (file.hasRecordAttributes && mayRead(file.name)) {
    const fields = JSON.stringify({ ...attributesJson(file), ...lockJson(file) }).slice(1, -1);
    if (fields !== "") writer.raw(json(`,${fields}`));
  }
  if (file.hasDefaultCount !== true) writer.raw(explicitReplicas);
  if (seal !== undefined) writer.raw(json(`,"encryption":"${encryptionNames[seal.kind]}"`));
  if (staysMasked(keys, seal)) writer.raw(masked);
  writer.raw(prefixes.version);
  writer.integer(file.version);
  writer.raw(prefixes.etag);
  writer.hex(sha256);
  writer.raw(prefixes.createdAt);
  writer.time(file.createdAt);
  writer.raw(prefixes.updatedAt);
  writer.time(file.updatedAt);
  const { modifiedAt } = file;
  if (modifiedAt !== undefined) {
    writer.raw(prefixes.modifiedAt);
    writer.time(modifiedAt);
  }
  writer.raw(prefixes.health);
  writer.raw(healthCache.of(file));
}

function sliceOf(hex: string): ListedFile["rawSha256"] {
  const bytes = Buffer.from(hex, "hex");
  return { bytes, from: 0, to: bytes.length };
}

/** Caches the serialized health fields that end each record, by scrub group and placement. */
class HealthJsonCache {
  readonly #healthView: HealthView;
  readonly #byScrubGroup = new Map<number, Map<string, Buffer>>();

  constructor(healthView: HealthView) {
    this.#healthView = healthView;
  }

  of(file: ListedFile): Buffer {
    const { bytes, from } = file.rawBlobId;
    const scrubGroup = this.#healthView.scrubGroupOf(bytes, from, file.createdAt);
    let byPlacement = this.#byScrubGroup.get(scrubGroup);
    if (byPlacement === undefined) this.#byScrubGroup.set(scrubGroup, (byPlacement = new Map<string, Buffer>()));
    const { placementKey } = file;
    let text = byPlacement.get(placementKey);
    if (text === undefined) {
      text = json(JSON.stringify(healthJson(this.#healthView.of(file))).slice(1));
      byPlacement.set(placementKey, text);
    }
    return text;
  }
}
