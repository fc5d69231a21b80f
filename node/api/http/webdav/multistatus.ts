/**
 * Writes the properties of files and folders as a `multistatus` document, WebDAV's XML response. For speed, a listed
 * file's fields are copied from the catalog's bytes without decoding them.
 */

import type { ByteSlice } from "../../../catalog/codec/row-cursor.ts";
import { modifiedAtOf } from "../../../catalog/model/record-updates.ts";
import type { ListedFile } from "../../../catalog/tables/listed-file.ts";
import type { RootedLock } from "../../../catalog/webdav/dav-locks.ts";
import { shownSha256 } from "../../../encryption/digests.ts";
import type { ClusterKeys } from "../../../encryption/types.ts";
import { escapeXml } from "../../../s3-format/xml/writer.ts";
import type { SpaceLeft } from "../../../service/space/space-left.ts";
import { createEscaping, DocumentWriter } from "../../document-writer.ts";
import { activeLocks, supportedLocks } from "./locks.ts";
import { nameElement, propstat, startOfDocument } from "./xml.ts";

/** What a `PROPFIND` asks for. `keys` names properties in the form of `XmlElement.key`, such as `{DAV:}getetag`. */
export interface PropertyQuery {
  readonly keys: readonly string[];
  /** Whether every property of the resource is wanted besides `keys`. The two quota properties must still be named. */
  readonly wantsAll: boolean;
  readonly onlyNames: boolean;
}

export interface Entry {
  /**
   * The entry's URL path, already encoded. If `rest` is set, this is only the start, and `rest` is encoded and
   * appended.
   */
  readonly href: Buffer;
  readonly rest?: ByteSlice | undefined;
  /** Undefined for a folder. */
  readonly file?: ListedFile | undefined;
  /**
   * The source of stored properties and attributes: the file, or the folder's marker. Undefined if the caller may not
   * read it.
   */
  readonly readable: ListedFile | undefined;
  /** The time to show for a folder that has no readable marker. */
  readonly folderAt?: number | undefined;
  readonly locks: readonly RootedLock[];
  /** The used and free space, for the quota properties. Set only for the folder that the request names. */
  readonly space?: SpaceLeft | undefined;
}

interface Context {
  readonly keys: ClusterKeys;
  readonly nowMs: number;
}

interface LiveProperty {
  readonly of: "all" | "files" | "space";
  readonly write: (writer: DocumentWriter, entry: Entry, context: Context) => void;
}

const bytesOf = (text: string): Buffer => Buffer.from(text);
const xmlEscaping = createEscaping(/[^\0-\x1f&<>]/, escapeXml);
const urlEscaping = createEscaping(/[\w./~-]/, (text) => encodeURIComponent(text).replaceAll("%2F", "/"));
const [quote, collection, lockKinds] = [bytesOf('"'), bytesOf("<D:collection/>"), bytesOf(supportedLocks)];

const ofFiles = (write: (writer: DocumentWriter, file: ListedFile, context: Context) => void): LiveProperty => ({
  of: "files",
  write: (writer, { file }, context) => file && write(writer, file, context),
});

/** The properties that the server computes, by their names in `DAV:`. */
const liveProperties: Readonly<Record<string, LiveProperty>> = {
  resourcetype: { of: "all", write: (writer, { file }) => file ?? writer.raw(collection) },
  getcontentlength: ofFiles((writer, file) => writer.integer((file.seal ?? file).sizeBytes)),
  getcontenttype: ofFiles((writer, file) => writer.text(file.rawContentType)),
  getetag: ofFiles((writer, file, { keys }) => {
    writer.raw(quote);
    if (file.seal === undefined) writer.hex(file.rawSha256);
    else writer.raw(bytesOf(shownSha256(keys, file.blob)));
    writer.raw(quote);
  }),
  getlastmodified: { of: "all", write: (writer, entry) => writer.httpDate(lastModifiedOf(entry)) },
  creationdate: {
    of: "all",
    write: (writer, { readable, file = readable, folderAt = 0 }) => writer.time(file?.createdAt ?? folderAt),
  },
  supportedlock: { of: "all", write: (writer) => writer.raw(lockKinds) },
  lockdiscovery: {
    of: "all",
    write: (writer, { locks }, { nowMs }) => locks[0] && writer.raw(bytesOf(activeLocks(locks, nowMs))),
  },
  "quota-available-bytes": { of: "space", write: (writer, { space }) => writer.integer(space?.availableBytes ?? 0) },
  "quota-used-bytes": { of: "space", write: (writer, { space }) => writer.integer(space?.usedBytes ?? 0) },
};

export function isLiveProperty(key: string): boolean {
  return key.startsWith("{DAV:}") && Object.hasOwn(liveProperties, key.slice("{DAV:}".length));
}

/** A file manager shows the time of the file that was uploaded, where that is known. */
function lastModifiedOf({ readable, file = readable, folderAt = 0 }: Entry): number {
  const source = readable?.hasRecordAttributes ? readable.attributes?.sourceModifiedAt : undefined;
  if (source !== undefined) return Math.max(0, Date.parse(source));
  return file === undefined ? folderAt : modifiedAtOf(file);
}

/**
 * The prepared XML with which one kind of entry answers the query. Each step writes one computed property, and its
 * `before` also closes the element of the previous step. `after` closes the last one.
 */
interface Plan {
  readonly steps: readonly { readonly before: Buffer; readonly write: LiveProperty["write"] }[];
  readonly after: string;
  /** The requested keys that no step answers. Only a property that a program has stored can answer them. */
  readonly others: readonly string[];
  /** The rest of the response if the entry has no stored property. */
  readonly usualEnd: Buffer;
}

const responseStart = bytesOf("<D:response><D:href>");

export class Multistatus {
  readonly #query: PropertyQuery;
  readonly #context: Context;
  readonly #plans: Partial<Record<LiveProperty["of"], Plan>> = {};
  #writer: DocumentWriter;

  constructor(query: PropertyQuery, context: Context, expectedEntries: number) {
    this.#query = query;
    this.#context = context;
    this.#writer = new DocumentWriter(1024 * (expectedEntries + 1), xmlEscaping);
    this.#writer.raw(bytesOf(startOfDocument("multistatus")));
  }

  get sizeBytes(): number {
    return this.#writer.written.length;
  }

  add(entry: Entry): void {
    const writer = this.#writer;
    const kind = entry.file !== undefined ? "files" : entry.space !== undefined ? "space" : "all";
    const plan = (this.#plans[kind] ??= this.#planFor(kind));
    writer.raw(responseStart);
    writer.raw(entry.href);
    if (entry.rest !== undefined) writer.text(entry.rest, urlEscaping);
    for (const { before, write } of plan.steps) {
      writer.raw(before);
      write(writer, entry, this.#context);
    }
    const stored = entry.readable?.davProperties;
    writer.raw(stored === undefined ? plan.usualEnd : this.#endOf(plan, stored));
  }

  /** Returns what was written since the last call. */
  take(): Buffer {
    const { written } = this.#writer;
    this.#writer = new DocumentWriter(written.length + 4096, xmlEscaping);
    return written;
  }

  end(): Buffer {
    this.#writer.raw(bytesOf("</D:multistatus>\n"));
    return this.#writer.written;
  }

  #planFor(kind: LiveProperty["of"]): Plan {
    const { keys, wantsAll, onlyNames } = this.#query;
    const others = new Set(keys);
    const steps: Plan["steps"][number][] = [];
    let after = "";
    for (const [name, { of, write }] of Object.entries(liveProperties)) {
      if (of !== "all" && of !== kind) continue;
      if (!others.delete(`{DAV:}${name}`) && (!wantsAll || of === "space")) continue;
      const before = bytesOf(`${after || "</D:href><D:propstat><D:prop>"}<D:${name}>`);
      steps.push({ before, write: onlyNames ? () => undefined : write });
      after = `</D:${name}>`;
    }
    const plan = { steps, after, others: [...others] };
    return { ...plan, usualEnd: this.#endOf(plan, {}) };
  }

  #endOf({ after, others }: Pick<Plan, "after" | "others">, stored: Readonly<Record<string, string>>): Buffer {
    const { wantsAll, onlyNames } = this.#query;
    const found = Object.entries(stored).filter(([key]) => wantsAll || others.includes(key));
    const values = found.map(([key, xml]) => (onlyNames ? nameElement(key) : xml)).join("");
    const missing = others.filter((key) => !Object.hasOwn(stored, key)).map(nameElement);
    let text = `${after}${values}</D:prop><D:status>HTTP/1.1 200 OK</D:status></D:propstat>`;
    if (after === "") text = `</D:href>${values === "" && missing.length > 0 ? "" : propstat(values, "200 OK")}`;
    return bytesOf(`${text}${missing.length === 0 ? "" : propstat(missing.join(""), "404 Not Found")}</D:response>`);
  }
}
