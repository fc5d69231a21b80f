/**
 * `DepositoClient`, the library's main class. It has the calls with which a client (an account) stores, retrieves,
 * lists and manages its files and keys.
 */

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
import { BatchingClient } from "./batch/batching-client.ts";
import type { Many } from "./batch/in-batches.ts";
import type { FileToPut } from "./batch/upload-archive.ts";
import { ClusterView } from "./cluster-view.ts";
import { BodyTooLarge } from "./connection/body-limit.ts";
import { isSizeRefusal } from "./connection/classify-error.ts";
import { type Abortable, Connection, type ConnectionOptions } from "./connection/connection.ts";
import { markOf, type PartialListener, pagePath, pagesOf, queryOf } from "./connection/paging.ts";
import * as checks from "./connection/response-checks.ts";
import { type ArchiveOptions, openArchive } from "./download/archive.ts";
import { filePath, type GetOptions, Retrieval } from "./download/retrieval.ts";
import { DepositoProblem } from "./errors.ts";
import { BucketConfig } from "./operations/bucket-config.ts";
import { type FollowOptions, followCluster, type WatchEvent } from "./operations/cluster-events.ts";
import { type CopyOptions, copyFile } from "./operations/copy.ts";
import { changePassword, endSessions } from "./operations/credentials.ts";
import { type FileFilter, filterQuery } from "./operations/file-filter.ts";
import { FolderLinks } from "./operations/folder-links.ts";
import { Folders } from "./operations/folder-moves.ts";
import { type CommonPrefix, sortedEntries } from "./operations/listing.ts";
import { Policies } from "./operations/policies.ts";
import { registerClient } from "./operations/register-client.ts";
import { Rules } from "./operations/rules.ts";
import { createLink, endLinks, type LinkOptions } from "./operations/share-link.ts";
import { Space } from "./operations/space.ts";
import { sumUsagePages, type Usage } from "./operations/usage.ts";
import { Versions } from "./operations/versions.ts";
import { depositInOneRequest, type PutOptions, recordPath } from "./upload/deposit.ts";
import { ResumableUpload } from "./upload/resumable-upload.ts";
import { UploadSource } from "./upload/upload-source.ts";
import type { AccessAnswer, AccessQuestion } from "./wire/access-check.ts";
import type { Bucket, BucketDetails, BucketEdit, BucketEditPlan, BucketPage, NewBucket } from "./wire/bucket.ts";
import type { FoldersQuery, PageRequest } from "./wire/list-page.ts";
import type { PublicFolderJson, PublicFolders, Publishing } from "./wire/publish.ts";
import type {
  Group,
  GroupEdit,
  GroupList,
  NewGroup,
  NewUser,
  PasswordChange,
  User,
  UserEdit,
  UserList,
} from "./wire/user.ts";
import type {
  ClientAccount,
  ClientKey,
  ClientKeys,
  DepositAnswerJson,
  EditPlanJson,
  EditRequest,
  FileRecordJson,
  KeyRequest,
  MadeKey,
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
  /** Required unless registration is open. */
  readonly adminToken?: string | undefined;
}

/** With a filter, a page may be short or empty and still have a `next`, and a listing takes no delimiter. */
export interface PageOptions extends FileFilter {
  /** List only names that start with this prefix. */
  readonly prefix?: string | undefined;
  /** Groups the names that contain this string after the prefix. Use `/` to list a folder. */
  readonly delimiter?: string | undefined;
  /**
   * List only names that contain this text after the prefix, ignoring case. A text with `*` also matches as a pattern
   * for a whole file or folder name, such as `*.pdf`. With a delimiter, a matching folder stands for those of its
   * files whose own names do not match. A page may be short or empty and still have a `next`.
   */
  readonly search?: string | undefined;
  /**
   * Like `search`, but with up to 16 words, separated by spaces. A name must contain them all, in any order.
   */
  readonly words?: string | undefined;
  /** The `next` cursor of the previous page. */
  readonly after?: string | undefined;
  /** The page size, from 1 to 1000. Default: 100. */
  readonly limit?: number | undefined;
}

/** Stops proxies from compressing files, because the size, entity tag and digest describe the uncompressed bytes. */
const identityEncoding = { "accept-encoding": "identity" };

/** False in browsers, which send the whole body before they learn that the request is refused. */
const supportsExpectContinue = runtimeModule("node:http") !== undefined;

/** From this size on, a source that can be reopened is sent as a resumable upload. */
const resumableThresholdBytes = 64 * 1024 * 1024;

/**
 * A client of a cluster. A request that fails on one node is retried on the next, as long as that is safe. Each call
 * returns a result that a node acknowledged, throws {@link DepositoProblem} for a refusal, or throws {@link
 * NodesUnreachable} if no node responds.
 */
export class DepositoClient extends ClusterView {
  readonly #options: ClientOptions;
  readonly rules: Rules;
  readonly policies: Policies;
  readonly bucketConfig: BucketConfig;
  readonly versions: Versions;
  readonly space: Space;
  /** Moves whole folders. */
  readonly folders: Folders;
  readonly folderLinks: FolderLinks;

  constructor(options: ClientOptions) {
    super(new Connection(options, basic(options.clientId, options.secret)));
    this.#options = options;
    this.policies = new Policies(this.connection);
    this.rules = new Rules(this.connection);
    this.bucketConfig = new BucketConfig(this.connection);
    this.folders = new Folders(this.connection);
    this.space = new Space(this.connection);
    this.folderLinks = new FolderLinks(this.connection);
    this.versions = new Versions(this.connection);
  }

  /** Registers a new client. Keep the secret: it is not shown again. */
  static register(options: RegisterOptions): Promise<RegisteredClient> {
    const { label, adminToken } = options;
    return registerClient(new Connection(options, adminToken === undefined ? undefined : bearer(adminToken)), {
      label,
    });
  }

  /** The number and size of this client's files, who the caller is, and the caller's rights. */
  account(options: Abortable = {}): Promise<ClientAccount> {
    return this.connection.requestJson({ method: "GET", path: "/v1/clients/me", ...options }, checks.account);
  }

  /**
   * Creates a new secret. The old secret stops working at once, also for this object. If the response is lost, repeat
   * the call with the old secret and the same `key` (a random UUID that you saved beforehand) to get the same new
   * secret.
   */
  rotateSecret({ key }: { readonly key?: string | undefined } = {}): Promise<RotatedSecret> {
    const headers = key === undefined ? {} : { "idempotency-key": `"${key}"` };
    const request = { method: "POST", path: "/v1/clients/me/secret", headers, isChange: true };
    return this.connection.requestJson(request, checks.newSecret);
  }

  /** Lists this client's additional keys, oldest first. A user sees its own, and a restricted key only itself. */
  async keys(options: Abortable = {}): Promise<readonly ClientKey[]> {
    return (await this.connection.requestJson({ method: "GET", path: "/v1/keys", ...options }, checks.clientKeys)).keys;
  }

  /** One page of `keys`, or of the service accounts of `user`. */
  keysPage({ signal, ...page }: AccessPageOptions<"user"> = {}): Promise<ClientKeys> {
    return this.connection.requestJson({ method: "GET", path: pagePath("/v1/keys", page), signal }, checks.clientKeys);
  }

  /**
   * Creates a key that is limited by folder, rights or time: `{ can: "read", folder: "photos/" }`. Its secret is not
   * shown again. Only a key with `admin` manages users, keys and rules. A user gets a service account.
   */
  addKey(key: KeyRequest, options: Abortable = {}): Promise<MadeKey> {
    return this.connection.requestJson(
      { method: "POST", path: "/v1/keys", json: key, isChange: true, ...options },
      checks.createdKey,
    );
  }

  /** Lists this client's users in name order. A user sees only itself. */
  async users({ signal }: Abortable = {}): Promise<readonly User[]> {
    const pages = this.connection.pages({ method: "GET", path: "/v1/users", signal }, {}, checks.userList);
    return (await Array.fromAsync(pages)).flatMap(({ users }) => users);
  }

  /** One page of `users`, of the members of `group`, or of those who have `policy`. */
  async usersPage({ signal, ...page }: AccessPageOptions<"group" | "policy"> = {}): Promise<UserList> {
    const request = { method: "GET", path: pagePath("/v1/users", page), signal };
    return await this.connection.requestJson(request, checks.userList);
  }

  /** One user. A user may ask only for itself. @throws {DepositoProblem} `key-not-found` */
  async user(name: string, { signal }: Abortable = {}): Promise<User> {
    const request = { method: "GET", path: userPath(name), signal };
    return await this.connection.requestJson(request, checks.user);
  }

  /** Whether a user or a key may do something, and which statement decides. Each may ask for itself. */
  async userCan(name: string, question: AccessQuestion, { signal }: Abortable = {}): Promise<AccessAnswer> {
    const request = { method: "POST", path: `${userPath(name)}/can`, json: question, signal };
    return await this.connection.requestJson(request, checks.accessAnswer);
  }

  /** Adds a user, who signs in with the name as `clientId` and the password as `secret`. */
  async addUser(user: NewUser, { signal }: Abortable = {}): Promise<User> {
    const request = { method: "POST", path: "/v1/users", json: user, isChange: true, signal };
    return await this.connection.requestJson(request, checks.user);
  }

  /** Changes a user. A list replaces the previous one. Disabling and a new password end the user's sessions. */
  async setUser(name: string, edit: UserEdit, { signal }: Abortable = {}): Promise<User> {
    const request = { method: "PATCH", path: userPath(name), json: edit, isChange: true, signal };
    return await this.connection.requestJson(request, checks.user);
  }

  /**
   * Removes a user with its sessions and service accounts. The files stay. The user may have made keys that do not end
   * with the user (`lastingKeys`): `removeKeys: true` removes those too, and `false` keeps them. Without the option,
   * keeping them needs consent.
   */
  async removeUser(name: string, { signal, removeKeys }: Abortable & Pick<UserEdit, "removeKeys"> = {}): Promise<void> {
    // A disabled user cannot make another key before the removal.
    if (removeKeys) await this.setUser(name, { disabled: true, removeKeys }, { signal });
    const headers = removeKeys === false ? { "deposito-consent": "*" } : {};
    const request = { method: "DELETE", path: userPath(name), headers, isChange: true, signal };
    await this.connection.requestNoContent(request);
  }

  /** Lists this client's groups in name order, with their members and policies. */
  async groups({ signal }: Abortable = {}): Promise<readonly Group[]> {
    const request = { method: "GET", path: "/v1/groups", signal };
    return (await this.connection.requestJson(request, checks.groupList)).groups;
  }

  /** One page of `groups`, each with its first 100 members. */
  async groupsPage({ signal, ...page }: AccessPageOptions = {}): Promise<GroupList> {
    const request = { method: "GET", path: pagePath("/v1/groups", page), signal };
    return await this.connection.requestJson(request, checks.groupList);
  }

  /** One group, with all its members. @throws {DepositoProblem} `key-not-found` */
  async group(name: string, { signal }: Abortable = {}): Promise<Group> {
    const request = { method: "GET", path: groupPath(name), signal };
    return await this.connection.requestJson(request, checks.group);
  }

  /** Adds a group, whose members get its policies. */
  async addGroup(group: NewGroup, { signal }: Abortable = {}): Promise<Group> {
    const request = { method: "POST", path: "/v1/groups", json: group, isChange: true, signal };
    return await this.connection.requestJson(request, checks.group);
  }

  /** Changes a group's members or policies, or disables it, which takes all rights from its members. */
  async setGroup(name: string, edit: GroupEdit, { signal }: Abortable = {}): Promise<Group> {
    const request = { method: "PATCH", path: groupPath(name), json: edit, isChange: true, signal };
    return await this.connection.requestJson(request, checks.group);
  }

  /** Removes a group. @throws {DepositoProblem} `precondition-failed` if it has members */
  async removeGroup(name: string, { signal }: Abortable = {}): Promise<void> {
    const request = { method: "DELETE", path: groupPath(name), isChange: true, signal };
    await this.connection.requestNoContent(request);
  }

  /**
   * Changes the calling user's password. The old password and the user's sessions stop working at once, also for this
   * object.
   */
  changePassword(change: PasswordChange, options: Abortable = {}): Promise<void> {
    return changePassword(this.connection, this.#options.clientId, change, options);
  }

  /** Signs out: ends all sessions of the calling user or key, on every node. The password or secret keeps working. */
  endSessions(options: Abortable = {}): Promise<void> {
    return endSessions(this.connection, options);
  }

  /** Lists the top-level folders that S3 lists as buckets. */
  async buckets({ signal }: Abortable = {}): Promise<readonly Bucket[]> {
    const request = { method: "GET", path: "/v1/buckets", signal };
    const pages = this.connection.pages(request, { limit: 1000 }, checks.bucketPage);
    return (await Array.fromAsync(pages)).flatMap(({ buckets }) => buckets);
  }

  /** One page of `buckets`. */
  bucketsPage({ signal, ...page }: PageRequest & Abortable = {}): Promise<BucketPage> {
    const request = { method: "GET", path: pagePath("/v1/buckets", page), signal };
    return this.connection.requestJson(request, checks.bucketPage);
  }

  /**
   * Creates a bucket, unless it exists. With `trashDays`, the bucket keeps deleted and replaced files for at least that
   * long.
   */
  async createBucket(name: string, { signal, ...json }: NewBucket & Abortable = {}): Promise<Bucket> {
    const request = { method: "PUT", path: bucketPath(name), json, isChange: true, signal };
    return await this.connection.requestJson(request, checks.bucket);
  }

  /** Reads a bucket's settings. @throws {DepositoProblem} `bucket-not-found` */
  async bucket(name: string, { signal }: Abortable = {}): Promise<BucketDetails> {
    const request = { method: "GET", path: bucketPath(name), signal };
    return await this.connection.requestJson<BucketDetails>(request, checks.bucket);
  }

  /**
   * Changes the settings that are given. A shorter `idleUploadsDays` also aborts uploads that are idle already.
   * @throws {DepositoProblem} `bucket-not-found`; `precondition-failed` if `minioKeys` would hide an object
   */
  async editBucket(name: string, { signal, ...json }: BucketEdit & Abortable): Promise<BucketDetails> {
    const request = { method: "PATCH", path: bucketPath(name), json, isChange: true, signal };
    return await this.connection.requestJson<BucketDetails>(request, checks.bucket);
  }

  /** A dry run of `editBucket`: counts the uploads that would be aborted now. */
  planBucketEdit(name: string, { signal, ...json }: BucketEdit & Abortable): Promise<BucketEditPlan> {
    const request = { method: "POST", path: `/v1/bucket-plans/${encodeName(name)}`, json, signal };
    return this.connection.requestJson<BucketEditPlan>(request, { uploads: "number" });
  }

  /** Deletes an empty bucket. @throws {DepositoProblem} `bucket-not-found`, `bucket-not-empty` */
  async deleteBucket(name: string, { signal }: Abortable = {}): Promise<void> {
    const request = { method: "DELETE", path: bucketPath(name), isChange: true, signal };
    await this.connection.requestNoContent(request);
  }

  /** Lists the published folders in name order. */
  async publicFolders(options: Abortable = {}): Promise<readonly PublicFolderJson[]> {
    return (await this.publicFoldersPage(options)).folders;
  }

  /** Returns the part of `publicFolders` that the query selects. With `limit`, that is one page. */
  publicFoldersPage({ folder, search, after, limit, signal }: FoldersQuery & Abortable = {}): Promise<PublicFolders> {
    const path = `/v1/public-folders${queryOf({ folder, search, after, limit })}`;
    return this.connection.requestJson({ method: "GET", path, signal }, checks.publicFolders);
  }

  /**
   * Lets anyone read the files of a folder, such as `photos/`, without credentials. Requires a node with S3 enabled.
   */
  publish(folder: string, settings: Publishing = {}, options: Abortable = {}): Promise<PublicFolderJson> {
    const path = `/v1/public-folders/${encodeName(folder)}`;
    return this.connection.requestJson(
      { method: "PUT", path, json: settings, isChange: true, ...options },
      checks.publicFolder,
    );
  }

  /** Makes a published folder private again. */
  unpublish(folder: string, options: Abortable = {}): Promise<void> {
    const path = `/v1/public-folders/${encodeName(folder)}`;
    return this.connection.requestNoContent({ method: "DELETE", path, isChange: true, ...options });
  }

  /** Removes a key and cuts off its requests in flight. */
  removeKey(keyId: string, options: Abortable = {}): Promise<void> {
    const path = `/v1/keys/${encodeURIComponent(keyId)}`;
    return this.connection.requestNoContent({ method: "DELETE", path, isChange: true, ...options });
  }

  /**
   * Deposits `source` under `name`. Resolves when the file is durable: its bytes are synced on their nodes, and its
   * record on a majority. The deposit is retried after a broken connection, unless `source` is a stream that has been
   * partly read. To allow retries, pass a function that opens the stream.
   * @throws {DigestMismatch} if the bytes were corrupted in transit.
   */
  async put(name: string, source: Source, options: PutOptions = {}): Promise<DepositAnswerJson> {
    const sent = new UploadSource(name, source, options);
    const { resumable, paused } = options;
    const sizeBytes = sent.isRepeatable ? sent.sizeBytes : undefined;
    const maySplit = resumable === undefined && sizeBytes !== undefined;
    let usedKey: string | undefined;
    if (!(resumable ?? (maySplit && (sizeBytes >= resumableThresholdBytes || paused !== undefined))))
      try {
        return await depositInOneRequest(this.connection, name, sent, options, maySplit);
      } catch (error) {
        if (!(error instanceof BodyTooLarge)) throw error;
        usedKey = error.usedKey;
      }
    if (sizeBytes === undefined)
      throw new TypeError(
        "resumable: requires a source of known size that can be reopened; pass a Blob, or a function and size",
      );
    try {
      return await new ResumableUpload(this.connection, name, sent, sizeBytes, options).run(usedKey);
    } catch (error) {
      const isOutOfSpace = error instanceof DepositoProblem && error.slug === "not-enough-space";
      if (!isOutOfSpace || !maySplit || usedKey !== undefined || !supportsExpectContinue) throw error;
      // A resumable upload needs space for both the upload and the file. The node may still have space for the file
      // alone.
      return await depositInOneRequest(this.connection, name, sent, options).catch((failure: unknown) => {
        // If a proxy refuses the single request, report the lack of space, which is what stopped the resumable upload.
        throw failure instanceof Error && isSizeRefusal(failure) ? error : failure;
      });
    }
  }

  /**
   * Retrieves a file or a byte range. Resolves as soon as the response starts. With `ifNoneMatch`, resolves to
   * undefined if the file still has that entity tag.
   */
  get(name: string, options?: GetOptions): Promise<Retrieval>;
  get(name: string, options: GetOptions & { readonly ifNoneMatch: string }): Promise<Retrieval | undefined>;
  async get(name: string, options: GetOptions & { readonly ifNoneMatch?: string } = {}) {
    const { range, ifNoneMatch, signal } = options;
    const headers = { ...identityEncoding, range: range && rangeHeader(range), "if-none-match": ifNoneMatch };
    const path = filePath(name, options);
    const first = await this.connection.open({ method: "GET", path, headers, signal }, checks.requireFile);
    const { status, headers: responseHeaders, body } = first.response;
    if (status === 304) return undefined;
    if (range !== undefined || (responseHeaders.has("content-length") && !responseHeaders.has("content-encoding")))
      return new Retrieval(this.connection, name, first, options);
    // A proxy removed `Content-Length` or compressed the body. Ask for a range instead: proxies leave ranges unchanged,
    // and `Content-Range` includes the size.
    await body?.cancel();
    return await this.get(name, { ...options, range: { start: 0 } });
  }

  /** The record of a file, with its replicas. */
  async stat(name: string, options: Abortable = {}): Promise<FileRecordJson> {
    return await this.connection.requestJson({ method: "GET", path: recordPath(name), ...options }, checks.record);
  }

  /** Like `stat`, but each holder first reads its whole replica to detect damage. This is slow for large files. */
  verify(name: string, options: Abortable = {}): Promise<FileRecordJson> {
    const path = `${recordPath(name)}?verify=true`;
    return this.connection.requestJson({ method: "GET", path, ...options }, checks.record);
  }

  /**
   * Creates a link with which anyone can retrieve the file for `seconds` (at most 604,800). The link stops working
   * earlier after `endLinks`, or if this client's key expires or its secret is replaced. Requires a node with S3 enabled.
   * @throws {DepositoProblem} if the file does not exist; {@link TypeError} if the node does not have S3 enabled.
   */
  async share(name: string, options: LinkOptions): Promise<string> {
    await this.stat(name, { signal: options.signal });
    return await createLink(this.connection, name, options);
  }

  /** Ends all links that `share` has made for the calling user or key. The password or secret keeps working. */
  endLinks(options: Abortable = {}): Promise<void> {
    return endLinks(this.connection, options);
  }

  /** Removes a file. With `ifMatch`, removes it only if it has that entity tag. */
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

  /**
   * Changes a file's metadata, such as its replica count or content type. The content stays the same. With
   * `replicas: "auto"`, the file follows its folder's rule again.
   */
  async edit(name: string, change: EditRequest, options: EditOptions = {}): Promise<FileRecordJson> {
    const { ifMatch, ...others } = options;
    const headers = { "if-match": ifMatch };
    const request = { method: "PATCH", path: recordPath(name), headers, json: change, isChange: true, ...others };
    return await this.connection.requestJson(request, checks.record);
  }

  /**
   * Renames a file, replacing any file that has the new name. The bytes are copied only if the file is an S3 version.
   */
  async move(name: string, newName: string, options: MoveOptions = {}): Promise<FileRecordJson> {
    const { overwrite, ...others } = options;
    return await this.edit(name, { name: newName, overwrite }, others);
  }

  /**
   * Deposits many files. Small files are batched, because their cost is mostly per request. Yields one result for each
   * file, in input order: a record, or the error that `put` would have thrown.
   */
  putMany(files: Many<FileToPut>, options: PutManyOptions = {}): AsyncGenerator<PutResult, void, undefined> {
    const putOne = ({ name, source, ...fileOptions }: FileToPut) => this.put(name, source, fileOptions);
    return new BatchPuts(this.connection, options, putOne).run(files);
  }

  /**
   * Retrieves many small files and yields their complete, verified content. `files` can be records from `list`. Use
   * `get` for large files.
   */
  getMany(files: Many<FileToGet>, { signal }: Abortable = {}): AsyncGenerator<GetResult, void, undefined> {
    return getMany(this.connection, files, signal, async (name) => {
      const retrieval = await this.get(name, { signal });
      return { name, bytes: await retrieval.bytes(), sha256: retrieval.sha256 };
    });
  }

  /** Removes many files. */
  removeMany(files: Many<FileToRemove>, { signal }: Abortable = {}): AsyncGenerator<RemovalResult, void, undefined> {
    return BatchChanges.removals(this.connection, signal).run(files);
  }

  /** Edits or renames many files. Each `change` is the same as the argument of `edit`. */
  editMany(files: Many<FileToEdit>, { signal }: Abortable = {}): AsyncGenerator<EditResult, void, undefined> {
    return BatchChanges.edits(this.connection, signal).run(files);
  }

  /** Downloads many files as one tar or zip archive. The stream fails if the connection breaks. */
  archive(options: ArchiveOptions): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
    return openArchive(this.connection, options);
  }

  /**
   * Returns a client with `put`, `copy`, `edit`, `move` and `remove` for programs that make many calls concurrently.
   * Calls that are made while a request is in flight share the next request; large files are uploaded
   * separately.
   */
  batch({ signal }: Abortable = {}): BatchingClient {
    return new BatchingClient(this.connection, this, signal);
  }

  /** Copies a file and its metadata inside the cluster, without uploading any bytes. */
  async copy(name: string, newName: string, options: CopyOptions = {}): Promise<DepositAnswerJson> {
    return await copyFile(this.connection, name, newName, options);
  }

  /** A dry run of `edit`: reports which nodes would gain or free a replica if the replica count changed. */
  planEdit(name: string, change: EditRequest, options: Abortable = {}): Promise<EditPlanJson> {
    const path = `${recordPath(name)}?dryRun=true`;
    return this.connection.requestJson({ method: "PATCH", path, json: change, ...options }, checks.editPlan);
  }

  /** One page of records, in name order. */
  async page(options: PageOptions & Abortable = {}): Promise<RecordPage> {
    const { signal, ...query } = options;
    const request = { method: "GET", path: `/v1/records${queryOf(filterQuery(query))}`, signal };
    return await this.connection.requestJson(request, checks.recordPage);
  }

  /** The number and total size of the files under a prefix that pass the filter. With a delimiter, also the totals of each folder. */
  async usage(options: Omit<PageOptions, "after" | "limit" | "search" | "words"> & Abortable = {}): Promise<Usage> {
    const { signal, ...query } = options;
    const request = { method: "GET", path: "/v1/usage", signal };
    return await sumUsagePages(
      this.connection.pages(request, { ...filterQuery(query), limit: 1000 }, checks.usagePage),
    );
  }

  /** Like `events`, and also yields each change of a file under `prefix` that this key may list. */
  watch({
    prefix = "",
    ...options
  }: { readonly prefix?: string | undefined } & FollowOptions = {}): AsyncGenerator<WatchEvent> {
    return followCluster(this.connection, options, prefix);
  }

  /** Yields every record that passes the filter, in name order. With a delimiter, yields each folder once, as `{ prefix }`. */
  list(
    options?: { readonly prefix?: string | undefined } & FileFilter & PartialListener & Abortable,
  ): AsyncGenerator<FileRecordJson>;
  list(
    options: Omit<PageOptions, "limit"> & PartialListener & Abortable,
  ): AsyncGenerator<FileRecordJson | CommonPrefix>;
  async *list({
    onPartial,
    ...options
  }: Omit<PageOptions, "limit"> & PartialListener & Abortable = {}): AsyncGenerator<FileRecordJson | CommonPrefix> {
    const read = (after?: string) => this.page({ ...options, after, limit: 1000 });
    for await (const page of pagesOf(read, options.after)) {
      if (page.isPartial === true) onPartial?.(markOf(page));
      yield* sortedEntries(page);
    }
  }
}

type AccessPageOptions<Filter extends string = never> = PageRequest &
  Abortable & { readonly [Name in Filter]?: string | undefined };

function groupPath(name: string): string {
  return `/v1/groups/${encodeName(name)}`;
}

function bucketPath(name: string): string {
  return `/v1/buckets/${encodeName(name)}`;
}

function userPath(name: string): string {
  return `/v1/users/${encodeName(name)}`;
}
