import { DepositoError } from "../base/errors.ts";
import type { BlobId, NodeId, ReplicaCount, Sha256 } from "../base/ids.ts";
import { parseReplicaCount } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { isDerivedType } from "../base/media-type.ts";
import type { FileAttributes } from "../catalog/attributes.ts";
import { rulesOf } from "../catalog/folders/lookup.ts";
import { storingMembers } from "../catalog/members.ts";
import { rankBeside } from "../catalog/placement.ts";
import { fileTag } from "../catalog/preconditions.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { enoughCopies } from "../catalog/replica-count.ts";
import { usualCount } from "../catalog/rules.ts";
import { readFile } from "../catalog/tables.ts";
import type { BlobFacts, Command, FileRecord, Outcome, Preconditions } from "../catalog/types.ts";
import { isAtHand } from "./at-hand.ts";
import { DecidedElsewhere, isUnconditional, order, type Sight } from "./change.ts";
import { chooseNodesFor, requireReserve, requireTakers } from "./choose-nodes.ts";
import { addCopies, type CopyPlan, type DurableCopies, discardCopies } from "./copies.ts";
import { planCount } from "./count-change.ts";
import type { DepotOptions } from "./options.ts";
import type { RoomLedger } from "./room-ledger.ts";
import type { DepositAnswer, DepositRequest } from "./types.ts";

type DepositCommand = Extract<Command, { readonly type: "deposit" }>;

/** What is asked of a deposit, whatever its bytes are. */
export type AskedDeposit = Pick<
  DepositRequest,
  | "grant"
  | "batch"
  | "name"
  | "terms"
  | "found"
  | "preconditions"
  | "hasLeft"
  | "whenLeft"
  | "hasSent"
  | "commands"
  | "isNewVersion"
  | "completes"
  | "sparesFormer"
  | "isRevert"
> & {
  /** The type by the name and the bytes; undefined until those were read. */
  readonly foundType?: (() => string | undefined) | undefined;
};

/** Facts about bytes that may not have been received yet. */
interface AnnouncedFacts {
  readonly sha256: Sha256;
  readonly sizeBytes: number | undefined;
}

/** One deposit on its way into the log. */
export class DepositOrder {
  readonly #options: DepotOptions;
  readonly #ledger: RoomLedger;
  readonly #asked: AskedDeposit;
  readonly #sight: Sight;
  /** The file that had the name when the request came; it may have changed since. */
  readonly #standing: FileRecord | undefined;
  readonly #count: ReplicaCount | undefined;
  /**
   * Read once, however often the deposit is ordered: a checksum that was computed from the passing bytes can only be
   * read once.
   */
  #attributes: FileAttributes | undefined;

  constructor(
    options: DepotOptions,
    ledger: RoomLedger,
    asked: AskedDeposit,
    sight: Sight,
    standing: FileRecord | undefined,
    count: ReplicaCount | undefined,
  ) {
    this.#options = options;
    this.#ledger = ledger;
    this.#asked = asked;
    this.#sight = sight;
    this.#standing = standing;
    this.#count = count;
  }

  /** Whether the file of that name had identical bytes. */
  isStanding({ sha256, sizeBytes }: AnnouncedFacts): boolean {
    const blob = this.#standing?.blob;
    return blob?.sha256 === sha256 && (sizeBytes ?? blob.sizeBytes) === blob.sizeBytes;
  }

  /**
   * Deposits without the bytes, if the file has identical ones and a node still has them; undefined if they are needed.
   * @throws {DepositoError} `not-enough-space`: there is no room for as many replicas as are wanted now.
   */
  async withoutBytes(facts: AnnouncedFacts): Promise<DepositAnswer | undefined> {
    const standing = this.#standing;
    if (standing === undefined || !this.isStanding(facts)) return undefined;
    if (!(await isAtHand(this.#options, standing))) return undefined;
    if (this.#asked.hasLeft?.() === true) throw givenUp();
    const { sha256, sizeBytes } = standing.blob;
    const { ranking, release } = await this.#ledger.planned(() => {
      const { copyTo, ranking } = planCount(this.#options, this.#ledger, standing, this.#count);
      return { ranking, release: this.#ledger.hold({ nodes: copyTo, sizeBytes, grant: this.#asked.grant }) };
    });
    const command = { blobId: undefined, sha256, sizeBytes, copies: [], ranking };
    const outcome = await this.#propose(command).finally(release);
    if (outcome.type === "bytes-needed") return undefined;
    if (outcome.type === "refused") throw refusalError(outcome);
    return answerOf(outcome);
  }

  /** How many copies are to be made before the deposit is ordered. */
  #copiesBeside(standing: FileRecord | undefined): number {
    const { replication, defaultReplicas } = this.#options;
    const { catalog } = replication;
    const rules = () => rulesOf(catalog, { clientId: this.#asked.grant.clientId, name: this.#asked.name });
    const wanted = this.#count ?? usualCount(rules(), standing, defaultReplicas);
    // The file's count may be from a time with more nodes. It stays, but there cannot be more copies than nodes.
    return Math.min(wanted, storingMembers(replication.members()).length);
  }

  /**
   * Chooses the nodes for the bytes.
   * @throws {DepositoError} `not-enough-nodes`, `not-enough-space`
   */
  plan(blobId: BlobId, sizeBytes: number): CopyPlan {
    const count = this.#copiesBeside(this.#standing);
    const enough = enoughCopies(count, this.#options.replication.members());
    const choose = (key: BlobId) => chooseNodesFor(this.#options, this.#asked.grant, key, sizeBytes);
    const chosen = this.#asked.batch?.chosen(blobId, sizeBytes, choose) ?? choose(blobId);
    const mostBytes = requireReserve(chosen, count);
    requireTakers(chosen, enough, sizeBytes);
    const { takers, ranking, lives } = chosen;
    const { grant, whenLeft, hasSent } = this.#asked;
    return { clientId: grant.clientId, whenLeft, hasSent, blobId, takers, ranking, lives, count, enough, mostBytes };
  }

  /**
   * Orders the deposit whose copies are durable; copies that it does not use are deleted. If the file's count was raised
   * meanwhile, the missing copies are made, and it is ordered again, so that the client need not send the bytes again.
   * @throws {DepositoError} `no-quorum`: the deposit may still happen, so the copies stay.
   */
  async withCopies(plan: CopyPlan, made: DurableCopies): Promise<DepositAnswer> {
    const { blob, copies, failed } = made;
    if (this.#asked.hasLeft?.() === true) {
      await discardCopies(this.#options, made);
      throw givenUp();
    }
    const outcome = await this.#propose({
      ...blob,
      copies,
      ranking: failed.length === 0 ? plan.ranking : this.#rankAnew(plan, made),
      // The new bytes were just verified, while the stored ones may be damaged.
      renews: this.#alikeNow(blob),
    });
    if (outcome.type !== "refused") {
      const answer = answerOf(outcome);
      if (answer.record.blob.blobId === blob.blobId) return answer;
      // Identical bytes stay, or another node has ordered the same request first.
      await discardCopies(this.#options, made);
      // That node may have ended with the only copies, which a repetition brings back.
      if (this.#asked.commands === undefined || (await isAtHand(this.#options, answer.record))) return answer;
      throw new DecidedElsewhere();
    }
    if (outcome.code === "too-few-copies") {
      const more = await addCopies(this.#options, plan, made, this.#enoughNow());
      if (more.copies.length > copies.length) return this.withCopies(plan, more);
    }
    const isDecided = outcome.code !== "behind-fence" && outcome.code !== "expired";
    // Otherwise an older command may have named the copies, so they are left to the garbage collection.
    if (isDecided) await discardCopies(this.#options, made);
    throw refusalError(outcome);
  }

  /** For copies that are still missing: untried nodes are better than one that just failed. */
  #rankAnew({ takers, ranking }: CopyPlan, { copies, failed }: DurableCopies): readonly NodeId[] {
    const holding = copies.map(({ node }) => node);
    const untried = takers.filter(
      (node) => !holding.includes(node) && failed.every((failure) => failure.node !== node),
    );
    return [...new Set([...rankBeside(this.#options.replication.members(), untried, holding), ...ranking])];
  }

  /** The file's blob with the same bytes, which another request may have deposited while these were on their way. */
  #alikeNow({ sha256, sizeBytes }: BlobFacts): BlobId | undefined {
    const { grant, name, preconditions } = this.#asked;
    if (preconditions.ifNoneMatch?.type === "any") return undefined; // only where nothing stands is this deposited
    const blob = readFile(this.#options.replication.catalog, grant.clientId, name)?.blob;
    return blob?.sha256 === sha256 && blob.sizeBytes === sizeBytes ? blob.blobId : undefined;
  }

  /** The number of copies for the file's present count, which this node knows since the order was refused. */
  #enoughNow(): number {
    const { replication } = this.#options;
    const standing = readFile(replication.catalog, this.#asked.grant.clientId, this.#asked.name);
    return enoughCopies(this.#copiesBeside(standing), replication.members());
  }

  async #propose(
    bytes: Pick<DepositCommand, "blobId" | "sizeBytes" | "sha256" | "copies" | "ranking" | "renews">,
  ): Promise<Outcome> {
    const { replication, clock, defaultReplicas } = this.#options;
    const { grant, name, terms, found, isNewVersion, completes, sparesFormer, isRevert } = this.#asked;
    const { clientId } = grant;
    const contentType = await this.#typeNow();
    const preconditions = this.#conditionsNow(contentType);
    this.#attributes ??= found === undefined ? terms.attributes : { ...terms.attributes, ...found() };
    const standard = parseReplicaCount(defaultReplicas);
    invariant(standard !== undefined, () => `default replica count ${defaultReplicas}`);
    const at = clock.wallMs();
    const said = { replicas: this.#count, contentType, attributes: this.#attributes };
    const facts = {
      clientId,
      name,
      defaultReplicas: standard,
      preconditions,
      at,
      isNewVersion,
      completes,
      sparesFormer,
      isRevert,
    };
    return order(replication, { type: "deposit", ...said, ...facts, ...bytes }, this.#asked, this.#sight);
  }

  /** The type that was given, or else is found, for a file whose type was not chosen; undefined: the file keeps its own. */
  async #typeNow(): Promise<string | undefined> {
    const { grant, name, terms, foundType, preconditions } = this.#asked;
    const { contentType: given } = terms;
    const found = given ?? foundType?.();
    if (given !== undefined || found === undefined) return given;
    // The command says then of which bytes that is the type.
    const isSaid = !this.#sight.isCertain && isUnconditional(preconditions);
    if (isSaid && found === this.#standing?.contentType) return undefined;
    const isChosen = () => {
      const type = readFile(this.#options.replication.catalog, grant.clientId, name)?.contentType;
      return type !== undefined && !isDerivedType(name, type);
    };
    // Another type may have been chosen or found meanwhile.
    if (this.#standing !== undefined) await this.#sight.confirm();
    return isChosen() ? undefined : found;
  }

  /**
   * A file keeps its type and count where a deposit names none, so these depend on what was seen. Until that is certain, the command
   * also says whether there was a file, and of which bytes if their type is to stay.
   */
  #conditionsNow(contentType: string | undefined): Preconditions {
    const { preconditions } = this.#asked;
    if (this.#sight.isCertain || !isUnconditional(preconditions)) return preconditions;
    const any = { type: "any" } as const;
    if (this.#standing === undefined) return { ifMatch: undefined, ifNoneMatch: any };
    const standing = { type: "tags", tags: [fileTag(this.#standing.blob.sha256)] } as const;
    return { ifMatch: contentType === undefined ? standing : any, ifNoneMatch: undefined };
  }
}

/**
 * After a pause a node finds requests whose clients left long ago. They may have deposited through other nodes since, and an
 * older deposit must not replace that.
 */
function givenUp(): DepositoError {
  return new DepositoError("upload-aborted", "the client went away before its deposit was ordered");
}

function answerOf(outcome: Outcome): DepositAnswer {
  invariant(outcome.type === "deposited", () => `a deposit was answered with ${outcome.type}`);
  return { outcome: outcome.how, record: outcome.record };
}
