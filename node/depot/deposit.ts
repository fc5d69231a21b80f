/**
 * The steps of a deposit:
 *
 *   early answers ──► identical bytes here? ──► choose nodes ──► body to all of them, synced ──► one command ──► answer
 *   (the log repeats    (asked in the log,       (may refuse)     (nothing kept on an error)       │
 *    all of them)        no body needed)                                                           └─ refused: discard
 *
 * The record comes last: until the command is decided, the copies are orphaned blobs that no client can see. When no
 * majority answers they stay, because the command may still be decided.
 */
import { DepositoError, hasCode } from "../base/errors.ts";
import { type NodeId, newBlobId, type Sha256 } from "../base/ids.ts";
import { mediaTypeOf } from "../base/media-type.ts";
import { fileAttributes, withoutNeedless } from "../catalog/attributes.ts";
import { type FileTerms, termsOf } from "../catalog/file-terms.ts";
import { refuseByFile } from "../catalog/preconditions.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { readFile, readLevel } from "../catalog/tables.ts";
import type { FileRecord } from "../catalog/types.ts";
import { BodyReader, tooLarge } from "./body-reader.ts";
import { change, Sight } from "./change.ts";
import { chooseNodes } from "./choose-nodes.ts";
import { copyReplicas, storeCopies } from "./copies.ts";
import { type AskedDeposit, DepositOrder } from "./deposit-order.ts";
import { linkReplicas, planForUpload } from "./linked-copies.ts";
import type { DepotOptions } from "./options.ts";
import { foreseeQuota } from "./quota.ts";
import type { RecentBlobs } from "./recent-blobs.ts";
import { formerDeposit, onlyOver, refuseOtherBytes, repeatedDeposit } from "./repeated-deposit.ts";
import { parseCount } from "./replica-count.ts";
import type { RoomLedger } from "./room-ledger.ts";
import { streamCopies } from "./stream-copies.ts";
import type { DepositAnswer, DepositRequest } from "./types.ts";
import { reserveRefusal } from "./undo-reserve.ts";

/** A body up to this size is held in memory and sent to each node in one piece. */
const smallBytes = 64 * 1024;

type Door = DepotOptions & { readonly ledger: RoomLedger; readonly recent: RecentBlobs };

/**
 * Deposits a body under a name. Identical bytes are not stored again, and not even asked for where the client waits.
 * @throws {DepositoError} `unauthenticated`, `replicas-out-of-range`, `file-too-large`, `precondition-failed`,
 *   `not-enough-nodes`, `not-enough-space`, `size-mismatch`, `digest-mismatch`, `no-quorum`, and what the body ends with.
 */
export async function deposit(options: Door, request: DepositRequest): Promise<DepositAnswer> {
  const body = new BodyReader(request, options.limits.maxFileBytes);
  const foundType = () => (body.isText === undefined ? undefined : mediaTypeOf(request.name, body.isText));
  try {
    await nameBytes(request, body);
    // A large body is not sent in vain, nor read twice; and these conditions leave no room for what a look has to add (`DepositOrder`).
    const mustBeCertain = !isSmall(request) || request.preconditions.ifNoneMatch?.type === "tags";
    if (mustBeCertain) await request.confirm?.();
    return await change(options.replication, mustBeCertain ? { ...request, confirm: undefined } : request, {
      repeat: (former) => repeatedDeposit(options, request, former, body),
      async act(sight, former) {
        if (former?.type !== "deposited") return await depositBody(options, { ...request, foundType }, body, sight);
        // Its bytes were lost, and are only restored.
        const { how: outcome, record: lost } = former;
        body.mustPass((facts) => refuseOtherBytes(lost, facts));
        const asItStands = { terms: {}, found: undefined, isNewVersion: undefined, isRevert: undefined };
        const rest = { ...request, ...asItStands, parts: undefined, preconditions: onlyOver(lost) };
        const { record } = await depositBody(options, rest, body, sight);
        return { outcome, record };
      },
    });
  } catch (error) {
    const isRefused = hasCode(error, "precondition-failed") || hasCode(error, "not-enough-space");
    const former = isRefused ? await formerByBytes(options, request, body) : undefined;
    if (former === undefined) throw error;
    return { outcome: "unchanged", record: former };
  } finally {
    // Not awaited, because a body that pauses ends only with its next chunk.
    body.close().catch((error: unknown) => options.logger.debug({ err: error }, "the rest of a body was not wanted"));
  }
}

function isSmall({ declaredBytes }: Pick<DepositRequest, "declaredBytes">): boolean {
  return declaredBytes !== undefined && declaredBytes <= smallBytes;
}

/** Tells which request this is, where that shows from its bytes, and they are declared or few. */
async function nameBytes(request: DepositRequest, body: BodyReader): Promise<void> {
  const { commands, declaredSha256 } = request;
  if (commands?.awaitsBytes !== true) return;
  if (declaredSha256 !== undefined) return commands.bring(declaredSha256);
  if (commands.isFirstAttempt || !isSmall(request)) return;
  request.wantBody();
  if ((await body.whole(smallBytes)) !== undefined) commands.bring(body.facts.sha256);
}

/** What an earlier attempt has deposited, where this one was refused before its bytes could show that. */
async function formerByBytes(
  options: Door,
  request: DepositRequest,
  body: BodyReader,
): Promise<FileRecord | undefined> {
  const { commands } = request;
  if (commands?.awaitsBytes !== true || commands.isFirstAttempt) return undefined;
  request.wantBody();
  commands.bring((await body.skip()).sha256);
  return (await formerDeposit(options, request))?.record;
}

async function depositBody(
  options: Door,
  request: DepositRequest & AskedDeposit,
  body: BodyReader,
  sight: Sight,
): Promise<DepositAnswer> {
  const { declaredBytes, declaredSha256 } = request;
  const order = startOrder(options, options.ledger, request, sight);
  // A body that is sent anyway is compared with its digest instead, which may be wrong.
  if ((request.bodyAwaited || request.copies !== undefined) && declaredSha256 !== undefined) {
    const known = await order.withoutBytes({ sha256: declaredSha256, sizeBytes: declaredBytes });
    if (known !== undefined) return known;
  }
  let { blobId } = request;
  const planFor = (sizeBytes: number) =>
    planForUpload(options, order.plan(blobId ?? newBlobId(options.chance), sizeBytes), request);
  if (request.parts !== undefined) {
    const plan = planFor(0);
    const made = await linkReplicas(options, plan, request.parts);
    if (made !== undefined) return await order.withCopies(plan, made);
  }
  if (request.copies !== undefined) {
    const plan = planFor(request.copies.blob.sizeBytes);
    blobId = undefined;
    const made = await copyReplicas(options, plan, request.copies);
    if (made !== undefined) return await order.withCopies(plan, made);
  }
  const plan = planFor(declaredBytes ?? 0);
  if (plan.mostBytes !== undefined) body.limitTo(plan.mostBytes, reserveRefusal);
  request.wantBody();
  const bytes = isSmall(request) || declaredBytes === undefined ? await body.whole(smallBytes) : undefined;
  if (bytes === undefined) return await order.withCopies(plan, await streamCopies(options, plan, body, declaredBytes));
  const known = await order.withoutBytes(body.facts);
  if (known !== undefined) return known;
  const answer = await order.withCopies(plan, await storeCopies(options, plan, body.facts, bytes));
  if (request.batch === undefined) options.recent.keep(plan.blobId, bytes);
  return answer;
}

/**
 * The nodes that can keep the parts of a deposit now, best first. Call it behind the read barrier.
 * @throws {DepositoError} what a deposit would be refused with before its body is read.
 */
export function foreseeDeposit(
  options: DepotOptions,
  ledger: RoomLedger,
  asked: Omit<AskedDeposit, "terms"> &
    FileTerms & { readonly declaredBytes: number; readonly sha256?: Sha256 | undefined },
): readonly NodeId[] {
  const { sha256, declaredBytes: sizeBytes } = asked;
  const order = startOrder(options, ledger, { ...asked, terms: termsOf(asked) }, new Sight({}));
  const { blobId, takers, enough } = order.plan(newBlobId(options.chance), sizeBytes);
  const isStanding = sha256 !== undefined && order.isStanding({ sha256, sizeBytes });
  if (takers.length > enough || isStanding) return takers;
  // Each of them takes a copy, and one has the parts until then.
  const keepers = chooseNodes(options, blobId, 2 * sizeBytes).takers;
  if (keepers.length > 0) return keepers;
  throw new DepositoError(
    "not-enough-space",
    `no node has room for ${sizeBytes} bytes and their parts: send them in one request`,
  );
}

/** Refuses what can be refused before anything is done; `decide` checks the same in the log's order. */
function startOrder(
  options: DepotOptions,
  ledger: RoomLedger,
  request: AskedDeposit & Pick<DepositRequest, "declaredBytes">,
  sight: Sight,
): DepositOrder {
  const { replication, limits } = options;
  const count = parseCount(request.terms.replicas, replication.members());
  if ((request.declaredBytes ?? 0) > limits.maxFileBytes) throw tooLarge(limits.maxFileBytes);
  const { catalog } = replication;
  const level = readLevel(catalog);
  // The log would not take them, and another node that keeps the parts of an upload would drop them.
  if (fileAttributes.levelOf(withoutNeedless(request.terms.attributes ?? {}, level)) > level)
    throw new DepositoError("no-quorum", "the group is being upgraded, and does not take this yet: ask again");
  const { clientId } = request.grant;
  const standing = readFile(catalog, clientId, request.name);
  const refusal =
    refuseByFile(request.preconditions, standing, level) ??
    foreseeQuota(options, request.grant, { ...request, sizeBytes: request.declaredBytes ?? 0 });
  if (refusal?.type === "refused") throw refusalError(refusal);
  return new DepositOrder(options, ledger, request, sight, standing, count);
}
