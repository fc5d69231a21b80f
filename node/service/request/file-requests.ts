import type { DigestAlgorithm, Digests } from "../../base/hash/digests.ts";
import type { BlobId, Sha256 } from "../../base/ids.ts";
import type { CompletedUpload, Preconditions } from "../../catalog/commands/command-types.ts";
import type { FileMetadata } from "../../catalog/model/file-metadata.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import type { FileExtent } from "../../storage/types.ts";
import type { RequestContext } from "../types.ts";

/** The bytes of a request, to be read once. */
export interface Body extends AsyncIterable<Uint8Array> {
  /** All of them without waiting, as most small ones come with their request; undefined: nothing was read, so iterate. */
  takeBuffered?(): Uint8Array | undefined;
  /** Leaves the digests that the body would compute to its reader, which hashes it anyway. Only before the first chunk. */
  delegateDigests?(): DelegatedDigests;
}

export interface DelegatedDigests {
  readonly algorithms: readonly DigestAlgorithm[];
  /** Must be called after the last chunk, before anything is kept. @throws what the body would have ended with */
  readonly verify: (digests: Digests) => void;
}

/** What a door passes on of a `PUT /v1/files/{name}`. */
export interface DepositRequest extends RequestContext {
  readonly name: FileName;
  /** The body; ends early with `upload-aborted` when the client goes away, `upload-timeout` when it is silent too long. */
  readonly body: Body;
  /** `Content-Length`; undefined for a chunked body. */
  readonly declaredBytes: number | undefined;
  /** The file that has these very bytes already: its holders copy their own replicas, and the body is read only where none can. */
  readonly copySource?: FileRecord | undefined;
  /** The files whose bytes the body joins: their holders link them, and the body is read only where they cannot. Needs a content type. */
  readonly parts?: readonly FileRecord[] | undefined;
  /** Where the first bytes of the body lie on this node's disk. */
  readonly spool?: FileExtent | undefined;
  /** `Repr-Digest`. */
  readonly declaredSha256: Sha256 | undefined;
  readonly metadata: FileMetadata;
  /** Attributes that are known only after all bytes have passed; called when the deposit is ordered. */
  readonly computedAttributes?: (() => FileAttributes) | undefined;
  /** Gives even identical bytes a new version and time, and replaces all attributes. */
  readonly isNewVersion?: true | undefined;
  /** @throws {DepositoError} `file-not-found`, from the deposit, once that upload has ended */
  readonly completes?: CompletedUpload | undefined;
  readonly preconditions: Preconditions;
  /** Former versions make no room for it. */
  readonly sparesFormer?: true | undefined;
  /** It copies a version back: it is a new version in any case, and destroys none. */
  readonly isRevert?: true | undefined;
  /** It only brings back lost bytes of its own, which a key that only adds may, too. */
  readonly restoresLostBytes?: boolean;
  /** The client waits before it sends the body (`Expect: 100-continue`), which identical bytes make unnecessary. */
  readonly expectsContinue: boolean;
  /** The id for the blob, never used twice; left out: a new one. */
  readonly blobId?: BlobId;
  /** Called when the body is wanted, maybe twice; a body that is not wanted is never read. */
  requestBody(): void;
}

/** What a door passes on of a `PATCH /v1/records/{name}`. */
export interface EditRequest extends RequestContext {
  readonly name: FileName;
  /** What is left out stays; an empty attribute removes the former one. */
  readonly metadata: FileMetadata;
  /** Gives even a file that stays as it is a new version and time. */
  readonly isNewVersion?: true | undefined;
  /** The file moves there, in the place of one that stands there. */
  readonly newName?: FileName | undefined;
  /** Refused where a file of the new name is there. */
  readonly noOverwrite?: true | undefined;
  /** Called when a move begins to copy the file's bytes, which may take long. */
  readonly onCopy?: (() => void) | undefined;
  /** Against the record's tag `"v<version>"`. */
  readonly preconditions: Preconditions;
}
