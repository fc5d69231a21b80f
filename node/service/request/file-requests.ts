/** The deposit and edit requests that the HTTP API and the S3 API pass to the service, and the body of a deposit. */

import type { DigestAlgorithm, Digests, SectionHasher } from "../../base/hash/digests.ts";
import type { BlobId, LogIndex, Sha256 } from "../../base/ids.ts";
import type { CompletedUpload, Preconditions } from "../../catalog/commands/command-types.ts";
import type { FileMetadata } from "../../catalog/model/file-metadata.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { SavedCopy } from "../../catalog/model/remote-types.ts";
import type { FileAttributes, FileDates, FileRecord, Imported, Seal } from "../../catalog/model/types.ts";
import type { FileEncryption } from "../../encryption/types.ts";
import type { FileExtent } from "../../storage/types.ts";
import type { DepositResult, RemoveRequest, RemoveResult, RequestContext } from "../types.ts";

/** A request body. It can be read only once, and its chunks must stay unchanged while later ones are read. */
export interface Body extends AsyncIterable<Uint8Array> {
  /**
   * Returns the whole body if it has already arrived, as most small ones have. If undefined, nothing was consumed:
   * iterate.
   */
  takeBuffered?(): Uint8Array | undefined;
  /**
   * Tells the body how many more bytes the reader will collect before it acts. The body may then gather that many into
   * one chunk, because each chunk costs time on its way to the reader.
   */
  gather?(wantedBytes: () => number): void;
  /**
   * Makes the reader, which hashes the body anyway, compute the body's digests. Call it before the first chunk.
   * `hashSection` lets the body ask for the digests of its parts too.
   */
  delegateDigests?(hashSection: SectionHasher): DelegatedDigests;
}

export interface DelegatedDigests {
  readonly algorithms: readonly DigestAlgorithm[];
  /**
   * Must be called after the last chunk, before anything is committed.
   * @throws the error that the body would have thrown
   */
  readonly verify: (digests: Digests) => void;
}

/** What a deposit may not do, because its key lacks the right. */
export interface DepositLimits {
  /** The deposit is refused if a file has the name. */
  readonly isAddOnly?: true | undefined;
  /** The deposit may not evict or replace any noncurrent version. */
  readonly keepsNoncurrent?: true | undefined;
}

/** The body of a deposit, and what its sender has declared about it. `deposit.ts` and `BodyReader` read it. */
export interface IncomingBody {
  /** Throws `upload-aborted` if the client disconnects, and `upload-timeout` if it sends nothing for too long. */
  readonly body: Body;
  /** `Content-Length`; undefined for a chunked body. */
  readonly declaredBytes: number | undefined;
  /** `Repr-Digest`. */
  readonly declaredSha256: Sha256 | undefined;
  /** The client waits before sending the body (`Expect: 100-continue`), so identical bytes need not be sent. */
  readonly expectsContinue: boolean;
  /**
   * Tells the client to send the body, with `100 Continue` if it waits for that. May be called twice. A body that is
   * not needed is never read.
   */
  sendContinue(): void;
}

/**
 * Where nodes or a remote already have the body's bytes, so that they need not be sent or written again. The stage that writes the
 * replicas reads these fields, unless `mayReuseBlobs` forbids that.
 */
interface ReusableBytes {
  /** A file with the same bytes. Unless it is small, its holders copy their replicas, and the body is only a fallback. */
  readonly copySource?: FileRecord | undefined;
  /**
   * The files whose concatenation is the body. Their holders link them; the body is read only as a fallback. Requires a
   * content type.
   */
  readonly parts?: readonly FileRecord[] | undefined;
  /** The local file extent that already holds the first bytes of the body. */
  readonly spool?: FileExtent | undefined;
  /** Where on a remote the whole body was read, if it was. Called when the deposit is proposed. */
  readonly savedCopy?: (() => SavedCopy | undefined) | undefined;
}

/** How the deposited version comes about. `PendingDeposit.command` passes it on to the catalog. */
interface VersionOrigin {
  /** Creates a new version with a new time even if the bytes are identical, and replaces all attributes. */
  readonly isNew?: true | undefined;
  /** The deposit copies an old version back. It always creates a new version and destroys none. */
  readonly isRevert?: true | undefined;
  /** Set for a copy or a form upload, whose events are `ObjectCreated:Copy` and `ObjectCreated:Post`. */
  readonly via?: "copy" | "form" | undefined;
  /** See `imported` in the `deposit` command. Only the importer sets it: a client must not choose a version's time. */
  readonly imported?: Imported | undefined;
  /** The dates of a file that returns from a recovery point. */
  readonly dates?: FileDates | undefined;
  /** The version from which a copy inherits its public ACL, if the request itself does not ask for one. */
  readonly aclOf?: BlobId | undefined;
  /** The log entry as of which a public ACL in `metadata` holds. `deposit` sets it when the request arrives. */
  readonly aclAsOf?: LogIndex | undefined;
}

/** A deposit request without its body: all that `PendingDeposit` needs to check it, plan it and build its command. */
export interface DepositHead extends RequestContext, DepositLimits, Pick<IncomingBody, "declaredBytes"> {
  readonly name: FileName;
  readonly preconditions: Preconditions;
  readonly metadata: FileMetadata;
  /** Attributes that are known only after the whole body was read. Called when the deposit is proposed. */
  readonly computedAttributes?: (() => FileAttributes) | undefined;
  readonly version?: VersionOrigin | undefined;
  readonly reusable?: ReusableBytes | undefined;
  /** How to encrypt the body. If omitted, the folder's rule or the store's setting decides. */
  readonly encryption?: FileEncryption | undefined;
  /**
   * Set if the body is already sealed, as in a copy of an encrypted file's blob. The declared size and digest then
   * describe the sealed bytes, and the digests among the attributes must be hidden.
   */
  readonly seal?: Seal | undefined;
  /** The id for the new blob, which must never be reused. Default: a random id. */
  readonly blobId?: BlobId;
  /** The S3 multipart upload that the deposit belongs to. If it has ended, the deposit throws `file-not-found`. */
  readonly completes?: CompletedUpload | undefined;
  /** The deposit only restores the lost bytes of its own earlier attempt, which even an add-only key may do. */
  readonly restoresLostBytes?: boolean;
}

/** A `PUT /v1/files/{name}`, or any other way to store a file, as the API passes it to the service. */
export interface DepositRequest extends DepositHead, IncomingBody {}

/** A `PATCH /v1/records/{name}`, as the API passes it to the service. */
export interface EditRequest extends RequestContext {
  readonly name: FileName;
  /** Omitted fields are unchanged. An empty attribute removes the existing one. */
  readonly metadata: FileMetadata;
  /** The file drops its explicit replica count, and follows its folder's rule again. */
  readonly resetsCount?: true | undefined;
  /** Creates a new version with a new time even if nothing else changes. */
  readonly isNewVersion?: true | undefined;
  /** Moves the file to this name, replacing any file that has it. */
  readonly newName?: FileName | undefined;
  /** Refuses the move if a file with the new name exists. */
  readonly noOverwrite?: true | undefined;
  /** With `noOverwrite`: a file whose version is not above this one may be replaced all the same. */
  readonly overwritesUpTo?: LogIndex | undefined;
  /** The caller shows nothing of the resulting record, so the key need not be able to read it. */
  readonly hidesRecord?: true | undefined;
  /** Called when a move starts to copy the file's bytes, which may take a long time. */
  readonly onCopy?: (() => void) | undefined;
  /** Compared with the record's entity tag, `"v<version>"`. */
  readonly preconditions: Preconditions;
}

/** The changes to one file, on which batches, buckets and multipart uploads build. */
export interface FileOperations {
  deposit(request: DepositRequest): Promise<DepositResult>;
  edit(request: EditRequest): Promise<FileRecord>;
  remove(name: FileName, request: RemoveRequest): Promise<RemoveResult>;
}
