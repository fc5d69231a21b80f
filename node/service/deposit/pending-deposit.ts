import { DepositoError } from "../../base/errors.ts";
import { type BlobId, parseReplicaCount, type ReplicaCount, type Sha256 } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { isDerivedType, mediaTypeOf } from "../../base/media-type.ts";
import type { CommandOf, Preconditions } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import { fileAttributes, withoutUnsupported } from "../../catalog/model/attributes.ts";
import { fileTag, refuseByFile } from "../../catalog/model/preconditions.ts";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { writeQuorum } from "../../catalog/placement/replica-count.ts";
import { readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import { defaultReplicaCount } from "../../catalog/tables/rules.ts";
import type { ServiceOptions } from "../options.ts";
import { type ChosenNodes, chooseNodesFor, requireCandidates, requireReserve } from "../placement/choose-nodes.ts";
import { precheckQuota } from "../placement/quota.ts";
import { parseCount } from "../placement/replica-count.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import { isUnconditional, type ReadConsistency } from "../request/run-change.ts";
import { tooLarge } from "./body-reader.ts";
import type { CopyPlan } from "./copies.ts";
import { planForUpload } from "./linked-copies.ts";

/** A deposit's request without its body. */
export type DepositHead = Omit<DepositRequest, "body" | "expectsContinue" | "requestBody" | "declaredSha256">;

/** What a command says about the bytes. */
type BytesFields = Pick<CommandOf<"deposit">, "blobId" | "sizeBytes" | "sha256" | "copies" | "ranking" | "renews">;

const any = { type: "any" } as const;

/** One attempt of a deposit: what the coordinator decides by its own catalog. It does no I/O, and the log checks all of it again. */
export class PendingDeposit {
  readonly request: DepositHead;
  readonly consistency: ReadConsistency;
  /** The file that had the name when the attempt began. */
  readonly existing: FileRecord | undefined;
  /** The replica count that was requested, if any. */
  readonly count: ReplicaCount | undefined;
  readonly #options: ServiceOptions;
  /** The type by name and bytes, once these were read. */
  #detectedType: string | undefined;
  /** Cached, because a checksum of the passing bytes can be read only once. */
  #attributes: FileAttributes | undefined;

  /** Admits the deposit. @throws {DepositoError} what the log would refuse it with, so that no bytes are sent in vain */
  constructor(options: ServiceOptions, request: DepositHead, consistency: ReadConsistency) {
    const { replication, limits } = options;
    const { grant, name, metadata, declaredBytes: sizeBytes = 0, completes } = request;
    this.#options = options;
    this.request = request;
    this.consistency = consistency;
    this.count = parseCount(metadata.replicas, replication.members());
    if (sizeBytes > limits.maxFileBytes) throw tooLarge(limits.maxFileBytes);
    const level = readLevel(replication.catalog);
    // The log would not take them, and another node that keeps the parts of an upload would drop them.
    if (
      metadata.attributes !== undefined &&
      fileAttributes.levelOf(withoutUnsupported(metadata.attributes, level)) > level
    )
      throw new DepositoError("no-quorum", "the group is being upgraded, and does not take this yet: ask again");
    this.existing = this.current();
    const refusal =
      refuseByFile(request.preconditions, this.existing, level) ??
      precheckQuota(options, grant, { name, sizeBytes, completes });
    if (refusal?.type === "refused") throw refusalError(refusal);
  }

  /** The file that has the name now. */
  current(): FileRecord | undefined {
    return readFile(this.#options.replication.catalog, this.request.grant.clientId, this.request.name);
  }

  /** Whether the existing file has these bytes. */
  isIdentical(sha256: Sha256, sizeBytes: number | undefined): boolean {
    const blob = this.existing?.blob;
    return blob?.sha256 === sha256 && (sizeBytes ?? blob.sizeBytes) === blob.sizeBytes;
  }

  /** How many copies to make of a deposit over `file`. */
  copyCount(file: FileRecord | undefined): number {
    const { replication, defaultReplicas } = this.#options;
    const { grant, name } = this.request;
    const wanted =
      this.count ??
      defaultReplicaCount(rulesOf(replication.catalog, { clientId: grant.clientId, name }), file, defaultReplicas);
    // The file's count may be from a time with more nodes. It stays, but there cannot be more copies than nodes.
    return Math.min(wanted, storingMembers(replication.members()).length);
  }

  /**
   * Chooses the nodes for the bytes: the batch's `shared` ones, if enough of them have room.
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
    requireCandidates(chosen, minCopies, sizeBytes);
    const { candidates, ranking, epochs } = chosen;
    const plan = {
      clientId: grant.clientId,
      onAbort,
      hasUnreadBytes,
      blobId,
      candidates,
      ranking,
      epochs,
      count,
      minCopies,
      maxBytes,
    };
    return planForUpload(this.#options, plan, this.request);
  }

  /** Notes what the body turned out to be; undefined where the request names a type. */
  detectType(isText: boolean | undefined): void {
    this.#detectedType = isText === undefined ? undefined : mediaTypeOf(this.request.name, isText);
  }

  /** Whether the type depends on more of the existing file than a precondition can check: then the read barrier comes first. */
  get needsBarrier(): boolean {
    return (
      !this.consistency.isFresh && this.existing !== undefined && this.#detectedType !== undefined && !this.#keepsType
    );
  }

  command(bytes: BytesFields): CommandOf<"deposit"> {
    const { grant, name, metadata, computedAttributes, isNewVersion, completes, sparesFormer, isRevert } = this.request;
    const defaultReplicas = parseReplicaCount(this.#options.defaultReplicas);
    invariant(defaultReplicas !== undefined, () => `default replica count ${this.#options.defaultReplicas}`);
    const contentType = metadata.contentType ?? this.#typeToSet();
    this.#attributes ??=
      computedAttributes === undefined ? metadata.attributes : { ...metadata.attributes, ...computedAttributes() };
    return {
      type: "deposit",
      clientId: grant.clientId,
      name,
      replicas: this.count,
      defaultReplicas,
      contentType,
      attributes: this.#attributes,
      preconditions: this.#preconditions(contentType),
      at: this.#options.clock.wallMs(),
      isNewVersion,
      completes,
      sparesFormer,
      isRevert,
      ...bytes,
    };
  }

  /** Whether the command can leave the type out, and make sure by a precondition that the existing file is still there. */
  get #keepsType(): boolean {
    const isGuarded = !this.consistency.isFresh && isUnconditional(this.request.preconditions);
    return isGuarded && this.#detectedType === this.existing?.contentType;
  }

  /** The detected type replaces a detected one, never one that a client chose. Undefined: the file keeps its type. */
  #typeToSet(): string | undefined {
    if (this.#detectedType === undefined || this.#keepsType) return undefined;
    const type = this.current()?.contentType;
    return type === undefined || isDerivedType(this.request.name, type) ? this.#detectedType : undefined;
  }

  /**
   * A file keeps its type and count where a deposit names none, so the command depends on what was read here. Unless that was
   * read behind the barrier, preconditions make the log refuse the command if the read was stale.
   */
  #preconditions(contentType: string | undefined): Preconditions {
    const { existing, request } = this;
    if (this.consistency.isFresh || !isUnconditional(request.preconditions)) return request.preconditions;
    if (existing === undefined) return { ifMatch: undefined, ifNoneMatch: any };
    const sameBytes = { type: "tags", tags: [fileTag(existing.blob.sha256)] } as const;
    return { ifMatch: contentType === undefined ? sameBytes : any, ifNoneMatch: undefined };
  }
}
