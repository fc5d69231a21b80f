/** The `RemoteStore` of a real S3 store: builds each operation's request, and checks that its response makes sense. */

import type { IncomingMessage } from "node:http";
import { unescape as unescapeQuery } from "node:querystring";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import { markTransient } from "../../base/transient-buffers.ts";
import {
  type ByteSpan,
  type Deletion,
  type DiskSpace,
  type ListedPart,
  type ListedUpload,
  type ObjectPage,
  type RemoteStore,
  type RemoteStoreSettings,
  type UploadedPart,
  uploadLimits,
} from "../types.ts";
import { defaultS3Tuning, S3Connection, type S3Request } from "./connection.ts";
import { notS3, Rejection } from "./failures.ts";
import { childrenOf, escapeXml, textOf, type XmlElement } from "./xml.ts";

const maxKeysPerDelete = 1000;
const singleDeletesInFlight = 8;
/** How stores without DeleteObjects answer it. Google's has used 400, with more than one code. */
const unsupportedStatuses = [400, 405, 501];
const archiveClasses = ["GLACIER", "DEEP_ARCHIVE"];
/** Bounds the requests of one call that follows a listing. */
const maxPages = 100;
/** A download that got this far before it broke is resumed with a new allowance of retries. */
const minProgressBytes = 1024 ** 2;
const binary = { "content-type": "application/octet-stream" };
const namespace = 'xmlns="http://s3.amazonaws.com/doc/2006-03-01/"';

export class S3Store implements RemoteStore {
  readonly #connection: S3Connection;
  /** Empty, or ends in a slash. */
  readonly #root: string;
  #lacksBatchDelete = false;

  constructor(settings: RemoteStoreSettings, tuning = defaultS3Tuning) {
    this.#connection = new S3Connection(settings, tuning);
    this.#root = settings.prefix.replace(/([^/])$/, "$1/");
  }

  get space(): DiskSpace | undefined {
    return this.#connection.space;
  }

  async put(key: string, body: Uint8Array, signal: AbortSignal, options?: { readonly ifAbsent?: boolean }) {
    const request = { method: "PUT", key: this.#root + key, headers: binary, body } as const;
    if (options?.ifAbsent) {
      const conditional = { ...request, headers: { ...binary, "if-none-match": "*" } };
      const { statusCode } = await this.#connection.call(conditional, signal, [412, 501]);
      if (statusCode !== 501) return statusCode !== 412;
      // The store has no conditional writes, so a listing must do.
      if (await this.#isListed(key, signal)) return false;
    }
    await this.#connection.call(request, signal);
    return true;
  }

  async *get(key: string, range: ByteSpan | undefined, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    let position = range?.offset ?? 0;
    const end = range === undefined ? Number.POSITIVE_INFINITY : range.offset + range.length;
    let retry = this.#connection.newRetries(signal);
    while (position < end) {
      const start = position;
      const headers = range === undefined && start === 0 ? {} : { range: `bytes=${start}-${range ? end - 1 : ""}` };
      const request: S3Request = { method: "GET", key: this.#root + key, headers };
      try {
        using exchange = this.#connection.start(request, signal);
        requireRange(await this.#connection.send(exchange, request), start, end);
        for await (const chunk of exchange.chunks()) {
          position += chunk.length;
          if (position > end) throw notS3("more bytes than were requested");
          yield markTransient(chunk);
        }
        if (range === undefined || position === end) return;
        throw new DepositoError("remote-damaged", `the remote's object ${key} ends ${end - position} bytes early`);
      } catch (error) {
        if (await this.#hidesAbsence(error, key, signal))
          throw new DepositoError("remote-not-found", `the remote has no object ${key}`, { cause: error });
        if (position - start >= minProgressBytes) retry = this.#connection.newRetries(signal);
        await retry(error);
      }
    }
  }

  async delete(keys: readonly string[], signal: AbortSignal): Promise<Deletion> {
    let keepsVersions = false;
    for (let at = 0; at < keys.length; at += maxKeysPerDelete) {
      const batch = keys.slice(at, at + maxKeysPerDelete);
      const deletion = this.#lacksBatchDelete
        ? this.#deleteSingly(batch, signal)
        : this.#deleteBatch(batch, signal).catch(async (error: unknown) => {
            if (!(error instanceof Rejection && unsupportedStatuses.includes(error.status))) throw error;
            const result = await this.#deleteSingly(batch, signal);
            this.#lacksBatchDelete = true; // only now, because a 400 can have other causes
            return result;
          });
      if (await deletion) keepsVersions = true;
    }
    return { keepsVersions };
  }

  async list(prefix: string, after: string | undefined, signal: AbortSignal): Promise<ObjectPage> {
    const query = {
      "list-type": 2,
      "encoding-type": "url",
      prefix: this.#root + prefix,
      "start-after": after && this.#root + after,
    };
    let token: string | undefined;
    // Amazon may return empty pages, for example while it skips delete markers.
    for (let pages = 0; pages < maxPages; pages++) {
      const request: S3Request = { method: "GET", query: { ...query, "continuation-token": token } };
      const page = await this.#connection.document(request, "ListBucketResult", signal);
      let previous = after ?? "";
      const objects = childrenOf(page, "Contents").map((object) => {
        const key = this.#keyOf(page, object, prefix);
        if (previous !== "" && Buffer.compare(Buffer.from(key), Buffer.from(previous)) <= 0)
          throw notS3("a listing that is out of order");
        previous = key;
        const isArchived = archiveClasses.includes(textOf(object, "StorageClass") ?? "");
        return { key, sizeBytes: countOf(object, "Size"), ...(isArchived && { isArchived }) };
      });
      const isTruncated = textOf(page, "IsTruncated") === "true";
      if (objects.length > 0 || !isTruncated) return { objects, isTruncated };
      token = tokenOf(textOf(page, "NextContinuationToken"), "continuation token");
    }
    throw notS3("a listing that does not end");
  }

  async beginUpload(key: string, signal: AbortSignal): Promise<string> {
    const body = new Uint8Array(0);
    const request: S3Request = { method: "POST", key: this.#root + key, query: { uploads: "" }, headers: binary, body };
    const result = await this.#connection.document(request, "InitiateMultipartUploadResult", signal);
    return tokenOf(textOf(result, "UploadId"), "upload id");
  }

  async putPart(key: string, uploadId: string, partNumber: number, body: Uint8Array, signal: AbortSignal) {
    const { maxParts, maxPartBytes } = uploadLimits;
    invariant(
      partNumber >= 1 && partNumber <= maxParts && body.length <= maxPartBytes,
      () => `part ${partNumber} of ${body.length} bytes`,
    );
    const request: S3Request = { method: "PUT", key: this.#root + key, query: { partNumber, uploadId }, body };
    return tokenOf((await this.#connection.call(request, signal)).headers.etag, "ETag");
  }

  async listParts(key: string, uploadId: string, signal: AbortSignal): Promise<readonly ListedPart[]> {
    const parts: ListedPart[] = [];
    for (let pages = 0; pages < maxPages; pages++) {
      const query = { uploadId, "part-number-marker": parts.at(-1)?.number };
      const page = await this.#connection.document(
        { method: "GET", key: this.#root + key, query },
        "ListPartsResult",
        signal,
      );
      for (const part of childrenOf(page, "Part")) {
        const number = countOf(part, "PartNumber");
        const previous = parts.at(-1)?.number ?? 0;
        if (number < Math.max(1, previous) || number > uploadLimits.maxParts)
          throw notS3("parts that are out of order");
        // SeaweedFS lists a part once for each time that it was sent.
        if (number === previous) parts.pop();
        parts.push({ number, etag: tokenOf(textOf(part, "ETag"), "ETag"), sizeBytes: countOf(part, "Size") });
      }
      if (textOf(page, "IsTruncated") !== "true") return parts;
    }
    throw notS3("a listing that does not end");
  }

  async completeUpload(key: string, uploadId: string, parts: readonly UploadedPart[], signal: AbortSignal) {
    const list = parts.map(
      ({ number, etag }) => `<Part><PartNumber>${number}</PartNumber><ETag>${escapeXml(etag)}</ETag></Part>`,
    );
    const body = `<CompleteMultipartUpload ${namespace}>${list.join("")}</CompleteMultipartUpload>`;
    const request: S3Request = { method: "POST", key: this.#root + key, query: { uploadId }, body };
    await this.#connection.document(request, "CompleteMultipartUploadResult", signal);
  }

  async abortUpload(key: string, uploadId: string, signal: AbortSignal): Promise<void> {
    try {
      await this.#connection.call({ method: "DELETE", key: this.#root + key, query: { uploadId } }, signal);
    } catch (error) {
      if (!hasCode(error, "remote-not-found")) throw error;
    }
  }

  async listUploads(prefix: string, signal: AbortSignal): Promise<readonly ListedUpload[]> {
    const query = { uploads: "", prefix: this.#root + prefix };
    const page = await this.#connection.document({ method: "GET", query }, "ListMultipartUploadsResult", signal);
    return childrenOf(page, "Upload").map((upload) => ({
      key: this.#keyOf(page, upload, prefix),
      uploadId: tokenOf(textOf(upload, "UploadId"), "upload id"),
    }));
  }

  async close(): Promise<void> {
    this.#connection.close();
  }

  /** Returns whether the bucket keeps versions. Garage sends version ids without keeping any, so only a marker tells. */
  async #deleteBatch(keys: readonly string[], signal: AbortSignal): Promise<boolean> {
    const objects = keys.map((key) => `<Object><Key>${escapeXml(this.#root + key)}</Key></Object>`);
    const body = `<Delete ${namespace}>${objects.join("")}</Delete>`;
    const request: S3Request = { method: "POST", query: { delete: "" }, body };
    const result = await this.#connection.document(request, "DeleteResult", signal, (document) =>
      childrenOf(document, "Error").find((error) => textOf(error, "Code") !== "NoSuchKey"),
    );
    return childrenOf(result, "Deleted").some((deleted) => textOf(deleted, "DeleteMarker") === "true");
  }

  /** Like `#deleteBatch`, with one request for each key. */
  async #deleteSingly(keys: readonly string[], signal: AbortSignal): Promise<boolean> {
    let keepsVersions = false;
    const deleteOne = async (key: string) => {
      try {
        const { headers } = await this.#connection.call({ method: "DELETE", key: this.#root + key }, signal);
        keepsVersions ||= headers["x-amz-delete-marker"] === "true";
      } catch (error) {
        if (!hasCode(error, "remote-not-found")) throw error;
      }
    };
    for (let at = 0; at < keys.length; at += singleDeletesInFlight) {
      // No deletion may still be on its way when the call fails.
      const results = await Promise.allSettled(keys.slice(at, at + singleDeletesInFlight).map(deleteOne));
      for (const result of results) if (result.status === "rejected") throw result.reason;
    }
    return keepsVersions;
  }

  async #isListed(key: string, signal: AbortSignal): Promise<boolean> {
    return (await this.list(key, undefined, signal)).objects[0]?.key === key;
  }

  /** A key that may list only its own prefix can get 403 for a missing object. */
  async #hidesAbsence(error: unknown, key: string, signal: AbortSignal): Promise<boolean> {
    if (!(error instanceof Rejection && error.status === 403 && error.code === "remote-refused")) return false;
    try {
      return !(await this.#isListed(key, signal));
    } catch (listingError) {
      if (listingError instanceof Rejection) return false;
      throw listingError;
    }
  }

  /** Returns the key of a listed entry, relative to the remote's prefix. */
  #keyOf(page: XmlElement, entry: XmlElement, prefix: string): string {
    const text = textOf(entry, "Key") ?? "";
    const key = textOf(page, "EncodingType") === "url" ? unescapeQuery(text.replaceAll("+", " ")) : text;
    if (key.length > 1024 || !key.startsWith(this.#root + prefix)) throw notS3("a key that was not requested");
    return key.slice(this.#root.length);
  }
}

/** A response that starts elsewhere says nothing about the object, so it is not reported as damage. */
function requireRange({ statusCode, headers }: IncomingMessage, start: number, end: number): void {
  const isRight =
    statusCode === 206
      ? headers["content-range"]?.startsWith(`bytes ${start}-`)
      : statusCode === 200 && start === 0 && !(Number(headers["content-length"]) > end);
  if (!isRight)
    throw new DepositoError("remote-refused", "the remote ignored a Range header: use a store that supports ranges");
}

function countOf(element: XmlElement, name: string): number {
  const text = textOf(element, name) ?? "";
  if (!/^\d{1,15}$/.test(text)) throw notS3(`an invalid ${name}`);
  return Number(text);
}

/** Checks a value that is sent back to the store, and may be kept in the catalog. */
function tokenOf(text: string | undefined, what: string): string {
  if (text === undefined || !/^[ -~]{1,1024}$/.test(text)) throw notS3(`no valid ${what}`);
  return text;
}
