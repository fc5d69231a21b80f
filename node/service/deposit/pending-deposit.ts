/**
 * The first stage of a deposit, and the state of one attempt. From the coordinator's own catalog it checks size,
 * preconditions and quota, chooses the nodes, and later builds the `deposit` command. It does no I/O. The final
 * decision is made in `catalog/apply/decide-deposit.ts`, when the command is applied.
 */

import { type BlobId, parseReplicaCount, type ReplicaCount, type Sha256 } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { isDerivedType, mediaTypeOf } from "../../base/media-type.ts";
import { refuseOverLinkLimit } from "../../catalog/apply/prechecks.ts";
import type { CommandOf, Preconditions } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import { contentTag, refuseByFile, refuseReplacing } from "../../catalog/model/preconditions.ts";
import { contentOf, hasSameContent } from "../../catalog/model/seal.ts";
import type { FileAttributes, FileRecord, Seal } from "../../catalog/model/types.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { maxDefaultCount, writeQuorum } from "../../catalog/placement/replica-count.ts";
import { readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import { defaultReplicaCount } from "../../catalog/tables/rules.ts";
import { hideDigests, newS3Tag } from "../../encryption/digests.ts";
import type { PartSealer } from "../../encryption/sealed-file.ts";
import type { FileEncryption } from "../../encryption/types.ts";
import type { ServiceOptions } from "../options.ts";
import { type ChosenNodes, chooseNodesFor, requireCandidates, requireReserve } from "../placement/choose-nodes.ts";
import { precheckQuota } from "../placement/quota.ts";
import { parseFileCount } from "../placement/replica-count.ts";
import type { DepositHead } from "../request/file-requests.ts";
import { mustCreateVersion } from "../request/permissions.ts";
import { isUnconditional, type ReadConsistency } from "../request/run-change.ts";
import { type BodyInfo, tooLarge } from "./body-reader.ts";
import { encryptionFor, mayReuseBlobs } from "./choose-encryption.ts";
import type { CopyPlan } from "./copies.ts";
import { planForUpload } from "./linked-copies.ts";

/** The command fields that describe the blob and its copies. */
type BytesFields = Pick<
  CommandOf<"deposit">,
  "blobId" | "sizeBytes" | "sha256" | "copies" | "ranking" | "renews" | "seal"
>;

const any = { type: "any" } as const;

export class PendingDeposit {
  readonly request: DepositHead;
  readonly consistency: ReadConsistency;
  /** The file that had this name when the attempt started. */
  readonly existing: FileRecord | undefined;
  /** The replica count that was requested, if any. */
  readonly count: ReplicaCount | undefined;
  /** How this attempt encrypts the body. Undefined if it stores the body as it arrives. */
  readonly encryption: FileEncryption | undefined;
  /** The digest of the body as it arrived, once it has been read. */
  bodySha256: Sha256 | undefined;
  readonly #options: ServiceOptions;
  #seal: Seal | undefined;
  /** The content type detected from the name and the bytes, once the body has been read. */
  #detectedType: string | undefined;
  /** Cached, because a checksum that is computed from the streamed body can be read only once. */
  #attributes: FileAttributes | undefined;

  /**
   * Checks the request early, so that no bytes are sent in vain.
   * @throws {DepositoError} the refusal that the command would get when it is applied
   */
  constructor(options: ServiceOptions, request: DepositHead, consistency: ReadConsistency) {
    const { replication, limits } = options;
    const { grant, name, metadata, completes, seal } = request;
    const sizeBytes = seal?.sizeBytes ?? request.declaredBytes ?? 0;
    this.#options = options;
    this.#seal = seal;
    this.encryption = seal === undefined ? (request.encryption ?? encryptionFor(options, grant, name)) : undefined;
    this.request = mayReuseBlobs(request, this.encryption) ? request : { ...request, reusable: undefined };
    this.consistency = consistency;
    this.count = parseFileCount(metadata.replicas, replication, request);
    if (sizeBytes > limits.maxFileBytes) throw tooLarge(limits.maxFileBytes);
    const level = readLevel(replication.catalog);
    this.existing = this.current();
    const refusal =
      refuseByFile(request.preconditions, this.existing, level) ??
      (request.isAddOnly && this.existing && refuseReplacing()) ??
      (this.existing ? undefined : refuseOverLinkLimit(grant.key, sizeBytes)) ??
      precheckQuota(options, grant, { name, sizeBytes, completes });
    if (refusal?.type === "refused") throw refusalError(refusal);
  }

  /** The file that has this name now. */
  current(): FileRecord | undefined {
    return readFile(this.#options.replication.catalog, this.request.grant.clientId, this.request.name);
  }

  /** Whether the existing file has these bytes. False if the key may not read it, and so must not find out. */
  isIdentical(sha256: Sha256, sizeBytes: number | undefined): boolean {
    const blob = this.existing?.blob;
    if (blob === undefined) return false;
    const body = { sha256, sizeBytes: sizeBytes ?? contentOf(blob).sizeBytes };
    const { encryption } = this;
    const seal = encryption && { ...body, kind: encryption.kind, sha256: encryption.key.mask(sha256) };
    return hasSameContent(blob, { ...body, seal: this.request.seal ?? seal }) && this.#mayRead;
  }

  /** Call it when the body has been read, with the sealer that has encrypted it. */
  setBody(body: BodyInfo, sealer?: PartSealer): void {
    this.bodySha256 = body.sha256;
    if (sealer !== undefined) this.#seal = sealer.sealFor(body);
  }

  /** The seal of the new blob. */
  get seal(): Seal | undefined {
    return this.#seal;
  }

  get #mayRead(): boolean {
    return this.request.grant.mayAlso("get", this.request.name);
  }

  /** How many copies to make if the deposit replaces `file`. */
  copyCount(file: FileRecord | undefined): number {
    const { replication, defaultReplicas } = this.#options;
    const { grant, name } = this.request;
    const wanted =
      this.count ??
      defaultReplicaCount(rulesOf(replication.catalog, { clientId: grant.clientId, name }), file, defaultReplicas);
    // The file's replica count may date from a time with more nodes. The count is kept, but each node takes only one
    // copy.
    const members = replication.members();
    return Math.min(wanted, this.count === undefined ? maxDefaultCount(members) : storingMembers(members).length);
  }

  /**
   * Chooses the nodes for the copies. Uses the batch's `shared` choice if it has enough candidates.
   * @throws {DepositoError} `not-enough-nodes`, `not-enough-space`
   */
  plan(blobId: BlobId, sizeBytes: number, shared?: ChosenNodes): CopyPlan {
    const { grant, onAbort, hasUnreadBytes } = this.request;
    const count = this.copyCount(this.existing);
    const minCopies = writeQuorum(count, this.#options.replication.members());
    const chosen =
      shared !== undefined && shared.candidates.length >= count
        ? shared
        : chooseNodesFor(this.#options, grant, blobId, sizeBytes);
    const maxBytes = requireReserve(chosen, count);
    requireCandidates(this.#options, chosen, minCopies, sizeBytes);
    const { candidates, ranking, epochs } = chosen;
    const plan = {
      share: grant.party,
      onAbort,
      hasUnreadBytes,
      blobId,
      candidates,
      ranking,
      epochs,
      count,
      minCopies,
      maxBytes,
      sparesUndo: maxBytes !== undefined,
    };
    return planForUpload(this.#options, plan, this.request);
  }

  /** Detects the content type from the body. `isText` is undefined if the request specifies a type. */
  detectType(isText: boolean | undefined): void {
    this.#detectedType = isText === undefined ? undefined : mediaTypeOf(this.request.name, isText);
  }

  /**
   * Whether the read barrier must be passed first. A detected content type may replace the existing file's type only if
   * no client chose that type. The local record may be stale, and a precondition cannot check a file's content type.
   */
  get needsBarrier(): boolean {
    return (
      !this.consistency.isFresh && this.existing !== undefined && this.#detectedType !== undefined && !this.#keepsType
    );
  }

  /** Builds the `deposit` command. `catalog/commands/command-types.ts` explains each field. */
  command(bytes: BytesFields): CommandOf<"deposit"> {
    const { grant, name, metadata, computedAttributes, completes, keepsNoncurrent, version } = this.request;
    const { isNew, isRevert, via, imported, aclOf, aclAsOf, dates } = version ?? {};
    const defaultReplicas = parseReplicaCount(this.#options.defaultReplicas);
    invariant(defaultReplicas !== undefined, () => `default replica count ${this.#options.defaultReplicas}`);
    const contentType = metadata.contentType ?? this.#typeToSet();
    this.#attributes ??= this.#stored(
      computedAttributes === undefined ? metadata.attributes : { ...metadata.attributes, ...computedAttributes() },
    );
    // Rights may have been lost while the body arrived, and the log knows nothing of a `Deny`.
    const createsVersion = (grant.canChange || grant.hasDocuments) && mustCreateVersion(this.request);
    const mayOnlyAdd = grant.hasDocuments && grant.actorFor(name).mayOnlyAdd;
    return {
      type: "deposit",
      clientId: grant.clientId,
      name,
      replicas: this.count,
      defaultReplicas,
      contentType,
      attributes: createsVersion ? { ...this.#attributes, tags: this.#attributes?.tags ?? {} } : this.#attributes,
      preconditions: this.#preconditions(contentType),
      at: this.#options.clock.wallMs(),
      isNewVersion: createsVersion || isNew,
      completes,
      keepsNoncurrent: mayOnlyAdd || keepsNoncurrent,
      isLimited: grant.sessionLimits && true,
      isAddOnly: this.request.isAddOnly,
      isRevert,
      imported,
      ...(via !== undefined && { via }),
      ...(aclAsOf !== undefined && { aclAsOf, aclOf }),
      ...(dates && { dates, savedCopy: this.request.reusable?.savedCopy?.() }),
      ...bytes,
    };
  }

  /** An imported version keeps its ETag. */
  #stored(attributes: FileAttributes | undefined): FileAttributes | undefined {
    const { encryption } = this;
    if (encryption === undefined || attributes === undefined) return attributes;
    const { s3Tag } = attributes;
    const isNew = s3Tag && this.request.version?.imported === undefined;
    const shown = isNew ? { ...attributes, s3Tag: newS3Tag(encryption, s3Tag) } : attributes;
    return hideDigests(encryption, shown);
  }

  /**
   * Whether the command can omit the content type and use a precondition to ensure that the existing file is unchanged.
   */
  get #keepsType(): boolean {
    const isGuarded = !this.consistency.isFresh && isUnconditional(this.request.preconditions);
    return isGuarded && this.#detectedType === this.existing?.contentType;
  }

  /**
   * A detected type replaces another detected type, but never one that a client chose. Undefined keeps the file's type.
   */
  #typeToSet(): string | undefined {
    // A type that the file kept would show in the response.
    if (!this.#mayRead) return this.#detectedType;
    if (this.#detectedType === undefined || this.#keepsType) return undefined;
    const type = this.current()?.contentType;
    return type === undefined || isDerivedType(this.request.name, type) ? this.#detectedType : undefined;
  }

  /**
   * A file keeps its content type and replica count if a deposit omits them, so the command depends on the record read
   * here. If that read came before the read barrier, the record may be stale. The added preconditions then make the
   * command fail when it is applied.
   */
  #preconditions(contentType: string | undefined): Preconditions {
    const { existing, request } = this;
    if (this.consistency.isFresh || request.isAddOnly === true || !isUnconditional(request.preconditions))
      return request.preconditions;
    if (existing === undefined) return { ifMatch: undefined, ifNoneMatch: any };
    const sameBytes = { type: "tags", tags: [contentTag(existing)] } as const;
    return { ifMatch: contentType === undefined ? sameBytes : any, ifNoneMatch: undefined };
  }
}
