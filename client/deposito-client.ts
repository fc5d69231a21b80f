import { basic, bearer, rangeHeader } from "./base/headers.ts";
import { encodeName } from "./base/names.ts";
import { runtimeModule } from "./base/runtime-module.ts";
import type { Source } from "./base/source.ts";
import {
  BatchChanges,
  type EditOptions,
  type EditResult,
  type FileToEdit,
  type FileToRemove,
  type MoveOptions,
  type RemovalResult,
} from "./batch/batch-changes.ts";
import { type FileToGet, type GetResult, getMany } from "./batch/batch-gets.ts";
import { BatchPuts, type PutManyOptions, type PutResult } from "./batch/batch-puts.ts";
import { Together } from "./batch/batching-client.ts";
import type { Many } from "./batch/in-batches.ts";
import type { FileToPut } from "./batch/upload-archive.ts";
import { ClusterView } from "./cluster-view.ts";
import { type Abortable, Connection, type ConnectionOptions } from "./connection/connection.ts";
import {
  account,
  clientKeys,
  createdKey,
  editPlan,
  newSecret,
  publicFolder,
  publicFolders,
  record,
  recordPage,
  requireFile,
  usagePage,
} from "./connection/response-checks.ts";
import { type ArchiveOptions, openArchive } from "./download/archive.ts";
import { filePath, type GetOptions, Retrieval } from "./download/retrieval.ts";
import { DepositoProblem } from "./errors.ts";
import { type CopyOptions, copyFile } from "./operations/copy.ts";
import { withHealth } from "./operations/legacy-records.ts";
import { type CommonPrefix, sortedEntries } from "./operations/listing.ts";
import { Rules } from "./operations/rules.ts";
import { shareLink } from "./operations/share-link.ts";
import { sumUsagePages, type Usage } from "./operations/usage.ts";
import { Versions } from "./operations/versions.ts";
import type { PublicFolderJson, Publishing } from "./publish-wire.ts";
import { depositInOneRequest, type PutOptions, recordPath } from "./upload/deposit.ts";
import { ResumableUpload } from "./upload/resumable-upload.ts";
import { UploadSource } from "./upload/upload-source.ts";
import type {
  ClientAccount,
  ClientKey,
  DepositAnswerJson,
  EditPlanJson,
  EditRequest,
  FileRecordJson,
  MadeKey,
  NewKey,
  RecordPage,
  RegisteredClient,
  RotatedSecret,
} from "./wire.ts";

export interface ClientOptions extends ConnectionOptions {
  readonly clientId: string;
  readonly secret: string;
}

export interface RegisterOptions extends ConnectionOptions {
  readonly label?: string | undefined;
  /** Needed if registration is not open. */
  readonly adminToken?: string | undefined;
}

export interface PageOptions {
  /** Only names that begin with it. */
  readonly prefix?: string | undefined;
  /** Groups names that have it after the prefix; `/` lists a folder. */
  readonly delimiter?: string | undefined;
  /** Only names that have it after the prefix, in capitals or not. Such a page may be short, or empty, and still have a `next`. */
  readonly search?: string | undefined;
  /** `next` of the page before. */
  readonly after?: string | undefined;
  /** 1 to 1000; 100 if left out. */
  readonly limit?: number | undefined;
}

/** Keeps proxies from compressing files, whose size, tag and digest are those of the plain bytes. */
const identityEncoding = { "accept-encoding": "identity" };

/** Browsers send a body before they hear that it is refused. */
const supportsExpectContinue = runtimeModule("node:http") !== undefined;

/** From this size on, a source that can be opened again is sent in parts. */
const resumableThresholdBytes = 64 * 1024 * 1024;

/**
 * A client of a cluster. What fails on one node is repeated on the next, as long as that is safe: each call either
 * returns what a node acknowledged, or throws {@link DepositoProblem} for a refusal and {@link NodesUnreachable} when
 * no node answers.
 */
export class DepositoClient extends ClusterView {
  readonly #options: ClientOptions;
  readonly rules: Rules;
  readonly versions: Versions;

  constructor(options: ClientOptions) {
    super(new Connection(options, basic(options.clientId, options.secret)));
    this.#options = options;
    this.rules = new Rules(this.connection);
    this.versions = new Versions(this.connection);
  }

  /** Registers a new client. Keep the secret: it is not shown again. */
  static register(options: RegisterOptions): Promise<RegisteredClient> {
    const { label, adminToken } = options;
    const connection = new Connection(options, adminToken === undefined ? undefined : bearer(adminToken));
    return connection.requestJson({ method: "POST", path: "/v1/clients", json: { label }, isChange: true }, newSecret);
  }

  /** The number and size of this client's files. */
  account(options: Abortable = {}): Promise<ClientAccount> {
    return this.connection.requestJson({ method: "GET", path: "/v1/clients/me", ...options }, account);
  }

  /**
   * Makes a new secret; the old one ends at once, for this object too. If the answer is lost, the same call with the
   * old secret and the same `key`, a random UUID that you kept before, returns the same new secret.
   */
  rotateSecret({ key }: { readonly key?: string | undefined } = {}): Promise<RotatedSecret> {
    const headers = key === undefined ? {} : { "idempotency-key": `"${key}"` };
    const request = { method: "POST", path: "/v1/clients/me/secret", headers, isChange: true };
    return this.connection.requestJson(request, newSecret);
  }

  /** The further keys of this client, the oldest first; a key that manages none sees itself alone. */
  async keys(options: Abortable = {}): Promise<readonly ClientKey[]> {
    return (await this.connection.requestJson({ method: "GET", path: "/v1/keys", ...options }, clientKeys)).keys;
  }

  /** Makes a key for some files, rights or time: `{ can: "read", folder: "photos/" }`. Its secret is not shown again. */
  addKey(key: NewKey, options: Abortable = {}): Promise<MadeKey> {
    return this.connection.requestJson(
      { method: "POST", path: "/v1/keys", json: key, isChange: true, ...options },
      createdKey,
    );
  }

  /** The folders that everyone may read, in the order of their names. */
  async publicFolders(options: Abortable = {}): Promise<readonly PublicFolderJson[]> {
    const request = { method: "GET", path: "/v1/public-folders", ...options };
    return (await this.connection.requestJson(request, publicFolders)).folders;
  }

  /** Lets everyone read the files of a folder, `photos/`, without credentials. Needs a node that speaks S3. */
  publish(folder: string, settings: Publishing = {}, options: Abortable = {}): Promise<PublicFolderJson> {
    const path = `/v1/public-folders/${encodeName(folder)}`;
    return this.connection.requestJson(
      { method: "PUT", path, json: settings, isChange: true, ...options },
      publicFolder,
    );
  }

  /** Shows a folder to nobody else any more. */
  unpublish(folder: string, options: Abortable = {}): Promise<void> {
    const path = `/v1/public-folders/${encodeName(folder)}`;
    return this.connection.requestNoContent({ method: "DELETE", path, isChange: true, ...options });
  }

  /** Removes a key; what it has under way is cut off. */
  removeKey(keyId: string, options: Abortable = {}): Promise<void> {
    const path = `/v1/keys/${encodeURIComponent(keyId)}`;
    return this.connection.requestNoContent({ method: "DELETE", path, isChange: true, ...options });
  }

  /**
   * Deposits the bytes of `source` under `name`. Resolves when they are safe: synced on their nodes, and the record on
   * a majority. After a broken connection it repeats the deposit, unless `source` is a stream that was begun: give a
   * function that opens it instead.
   * @throws {DigestMismatch} the bytes were damaged on their way.
   */
  async put(name: string, source: Source, options: PutOptions = {}): Promise<DepositAnswerJson> {
    const sent = new UploadSource(name, source, options);
    const sizeBytes = sent.isRepeatable ? sent.sizeBytes : undefined;
    if (!(options.inParts ?? (sizeBytes ?? 0) >= resumableThresholdBytes))
      return withHealth(await depositInOneRequest(this.connection, name, sent, options));
    if (sizeBytes === undefined)
      throw new TypeError("inParts: needs a source that can be opened again, a function or a Blob, and its size");
    try {
      return withHealth(await new ResumableUpload(this.connection, name, sent, sizeBytes, options).run());
    } catch (error) {
      const isOutOfSpace = error instanceof DepositoProblem && error.slug === "not-enough-space";
      if (!isOutOfSpace || options.inParts !== undefined || !supportsExpectContinue) throw error;
      // The node that keeps the parts may have room for the file, and not for both.
      return withHealth(await depositInOneRequest(this.connection, name, sent, options));
    }
  }

  /**
   * Retrieves a file, or a part of it; resolves with the first bytes. With `ifNoneMatch`, undefined if the file still
   * has that entity tag.
   */
  get(name: string, options?: GetOptions): Promise<Retrieval>;
  get(name: string, options: GetOptions & { readonly ifNoneMatch: string }): Promise<Retrieval | undefined>;
  async get(name: string, options: GetOptions & { readonly ifNoneMatch?: string } = {}) {
    const { range, ifNoneMatch, signal } = options;
    const headers = { ...identityEncoding, range: range && rangeHeader(range), "if-none-match": ifNoneMatch };
    const path = filePath(name, options);
    const first = await this.connection.open({ method: "GET", path, headers, signal }, requireFile);
    const { status, headers: responseHeaders, body } = first.response;
    if (status === 304) return undefined;
    const retrieval = () => new Retrieval(this.connection, name, first, options);
    if (range !== undefined || (responseHeaders.has("content-length") && !responseHeaders.has("content-encoding")))
      return retrieval();
    // A proxy has removed the size, or compressed the bytes. It does not change ranges, whose answers have the size.
    await body?.cancel();
    return await this.get(name, { ...options, range: { start: 0 } }).catch((error: unknown) => {
      // Nodes of 0.1.0 have no range of an empty file.
      if (error instanceof DepositoProblem && error.slug === "range-not-satisfiable") return retrieval();
      throw error;
    });
  }

  /** The record of a file, with its replicas. */
  async stat(name: string, options: Abortable = {}): Promise<FileRecordJson> {
    return withHealth(await this.connection.requestJson({ method: "GET", path: recordPath(name), ...options }, record));
  }

  /** The same after each node has read its replica to the end, so that damage is found. That takes long for large files. */
  verify(name: string, options: Abortable = {}): Promise<FileRecordJson> {
    const path = `${recordPath(name)}?verify=true`;
    return this.connection.requestJson({ method: "GET", path, ...options }, record);
  }

  /**
   * A link with which anyone can retrieve the file for so many seconds, 604,800 at most, and no longer than this client's key opens it;
   * a new secret ends it. Needs a node that speaks S3.
   * @throws {DepositoProblem} there is no such file; {@link TypeError} no node that was asked speaks S3.
   */
  async share(name: string, { seconds, signal }: Abortable & { readonly seconds: number }): Promise<string> {
    await this.stat(name, { signal });
    const { s3 } = await this.cluster({ signal });
    if (s3 === undefined || s3 === null)
      throw new TypeError("the node does not speak S3: its configuration gives it no address for that");
    const { clientId, secret } = this.#options;
    const now = new Date();
    const endsAt = await this.#keyExpiry(signal);
    const remainingSeconds =
      endsAt === null ? seconds : Math.max(1, Math.floor((Date.parse(endsAt) - now.getTime()) / 1000));
    return shareLink({ s3, clientId, secret, name, seconds: Math.min(seconds, remainingSeconds), now });
  }

  /** When the key that this client uses stops opening anything; null: never. */
  async #keyExpiry(signal: AbortSignal | undefined): Promise<string | null> {
    try {
      const keys = await this.keys({ signal });
      return keys.find(({ keyId }) => keyId === this.#options.clientId)?.endsAt ?? null;
    } catch (error) {
      if (error instanceof DepositoProblem && error.status === 404) return null; // a node of a release without keys
      throw error;
    }
  }

  /** Removes a file; with `ifMatch` only while it has that entity tag. */
  async remove(name: string, options: Abortable & { readonly ifMatch?: string | undefined } = {}): Promise<void> {
    const { ifMatch, signal } = options;
    const path = `/v1/files/${encodeName(name)}`;
    await this.connection.requestNoContent({
      method: "DELETE",
      path,
      headers: { "if-match": ifMatch },
      isChange: true,
      signal,
    });
  }

  /** Changes the replica count or the media type, not the bytes. */
  async edit(name: string, change: EditRequest, options: EditOptions = {}): Promise<FileRecordJson> {
    const { ifMatch, ...others } = options;
    const headers = { "if-match": ifMatch };
    const request = { method: "PATCH", path: recordPath(name), headers, json: change, isChange: true, ...others };
    return withHealth(await this.connection.requestJson(request, record));
  }

  /** Gives a file another name, in the place of one that is there. Its bytes are copied only if it is an S3 version. */
  async move(name: string, newName: string, options: MoveOptions = {}): Promise<FileRecordJson> {
    const { overwrite, ...others } = options;
    return await this.edit(name, { name: newName, overwrite }, others);
  }

  /**
   * Deposits many files, small ones together: what costs time is the request, not the file. The results come in the order of `files`,
   * each a record or what `put` would have thrown.
   */
  putMany(files: Many<FileToPut>, options: PutManyOptions = {}): AsyncGenerator<PutResult, void, undefined> {
    const putOne = ({ name, source, ...fileOptions }: FileToPut) => this.put(name, source, fileOptions);
    return new BatchPuts(this.connection, options, putOne).run(files);
  }

  /** Retrieves many small files with all their bytes, verified; records have what it takes. Large ones are for `get`. */
  getMany(files: Many<FileToGet>, { signal }: Abortable = {}): AsyncGenerator<GetResult, void, undefined> {
    return getMany(this.connection, files, signal, async (name) => {
      const retrieval = await this.get(name, { signal });
      return { name, bytes: await retrieval.bytes(), sha256: retrieval.sha256 };
    });
  }

  /** Removes many files. */
  removeMany(files: Many<FileToRemove>, { signal }: Abortable = {}): AsyncGenerator<RemovalResult, void, undefined> {
    return BatchChanges.removals(this.connection, this, signal).run(files);
  }

  /** Edits or renames many files; `change` as `edit` takes it. */
  editMany(files: Many<FileToEdit>, { signal }: Abortable = {}): AsyncGenerator<EditResult, void, undefined> {
    return BatchChanges.edits(this.connection, this, signal).run(files);
  }

  /** Many files as one archive: a stream that fails where it breaks off. */
  archive(options: ArchiveOptions): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
    return openArchive(this.connection, options);
  }

  /**
   * `put`, `edit`, `move` and `remove` for programs that call them many times at once: of small files, calls that are made while a
   * request is under way travel together.
   */
  together({ signal }: Abortable = {}): Together {
    return new Together(this.connection, this, signal);
  }

  /** Deposits a copy of a file, with all that is said of it; no bytes are sent. */
  async copy(name: string, newName: string, options: CopyOptions = {}): Promise<DepositAnswerJson> {
    return withHealth(await copyFile(this.connection, name, newName, options));
  }

  /** What a change of the replica count would copy and free, and on which nodes; changes nothing. */
  planEdit(name: string, change: EditRequest, options: Abortable = {}): Promise<EditPlanJson> {
    const path = `${recordPath(name)}?dryRun=true`;
    return this.connection.requestJson({ method: "PATCH", path, json: change, ...options }, editPlan);
  }

  /** One page of records, in name order. */
  async page(options: PageOptions & Abortable = {}): Promise<RecordPage> {
    const { signal, ...query } = options;
    const request = { method: "GET", path: `/v1/records${queryOf(query)}`, signal };
    const page = await this.connection.requestJson(request, recordPage);
    return { ...page, records: page.records.map(withHealth) };
  }

  /** What the files under a prefix take; with a delimiter, that of each folder too. */
  async usage(options: Omit<PageOptions, "after" | "limit" | "search"> & Abortable = {}): Promise<Usage> {
    const { signal, ...query } = options;
    return await sumUsagePages((after) =>
      this.connection.requestJson(
        { method: "GET", path: `/v1/usage${queryOf({ ...query, after, limit: 1000 })}`, signal },
        usagePage,
      ),
    );
  }

  /** Every record in name order; with a delimiter, each folder once, as `{ prefix }`. */
  list(options?: { readonly prefix?: string | undefined } & Abortable): AsyncGenerator<FileRecordJson>;
  list(options: Omit<PageOptions, "limit"> & Abortable): AsyncGenerator<FileRecordJson | CommonPrefix>;
  async *list(options: Omit<PageOptions, "limit"> & Abortable = {}): AsyncGenerator<FileRecordJson | CommonPrefix> {
    let after: string | null | undefined = options.after;
    while (after !== null) {
      const page: RecordPage = await this.page({ ...options, after, limit: 1000 });
      yield* sortedEntries(page);
      after = page.next;
    }
  }
}

function queryOf(query: PageOptions): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  const text = new URLSearchParams(given.map(([key, value]) => [key, String(value)])).toString();
  return text === "" ? "" : `?${text}`;
}
