/**
 * Moves a folder with its files and rules. The move is not atomic, but it always ends:
 *
 *   start ──► step ──► step ──► … ──► the last step
 *   checks the consequences,          takes the rules and links off the old name,
 *   copies the rules,                 and removes the move's row
 *   and writes the move's row
 *
 * Each step moves one page of files, and notes in the row how far it got. The caller asks for the steps, and so hears
 * of each file. If the row stands still, as when the caller or its node has died, the leader takes the remaining steps.
 * Both may work on one page at once: a file moves only in the version that was listed, so it moves once.
 */

import { asExpectedError, DepositoError, type ErrorCode, hasCode } from "../../base/errors.ts";
import type { MoveCommand } from "../../catalog/commands/move-commands.ts";
import { type FolderMove, readFolderMove, readFolderMoves } from "../../catalog/folders/folder-moves.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import { type FileName, parseFileName } from "../../catalog/model/names.ts";
import { recordTag } from "../../catalog/model/preconditions.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { type KeyId, readAccessKey } from "../../catalog/tables/access-keys.ts";
import { readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import type { FolderLinkOperations } from "../access/folder-links.ts";
import type { Rename } from "../access/lasting-denials.ts";
import type { BatchContext, BatchOperations, FileChange } from "../batch/types.ts";
import { list } from "../read/list.ts";
import { type Consent, type Consequence, requireConsent } from "../request/consent.ts";
import { Grant } from "../request/grant.ts";
import { lackOf } from "../request/missing-right.ts";
import { proposeAudited } from "../request/propose.ts";
import { type FolderMoveRequest, folderMoveConsequences, openingsOf } from "./move-consequences.ts";
import type { RulesMoveResult } from "./move-rules.ts";
import type { FolderOptions } from "./options.ts";
import type { RuleOperations } from "./rules.ts";

export interface FolderMoveOptions extends FolderOptions, Pick<BatchOperations, "changeBatch"> {
  readonly rules: Pick<RuleOperations, "move">;
  readonly folderLinks: Pick<FolderLinkOperations, "endWithFolder">;
}

export type MovedFile = { readonly name: FileName } & (
  | { readonly record: FileRecord; readonly hasReplaced: boolean }
  | { readonly refusal: DepositoError }
);

export interface MoveStep {
  readonly files: readonly MovedFile[];
  /** Set once the move has ended. `rules` is missing if another node took the last step, or could not move them. */
  readonly end?: { readonly hasFilesLeft: boolean; readonly rules?: RulesMoveResult };
}

const filesPerStep = 1000;
const maxMovesPerClient = 100;
/**
 * The most moves under way for a key without full access, so that nobody can take all of the client's moves. A user and
 * that user's keys count together.
 */
const maxMovesPerUser = 20;
const maxWatchedMoves = 10_000;
/** Errors that may pass by themselves. They say nothing about a file, so the step fails and is taken again. */
const passingCodes: readonly ErrorCode[] = [
  "no-quorum",
  "not-enough-nodes",
  "node-busy",
  "upload-aborted",
  "storage-unreadable",
  "catalog-damaged",
];

export class FolderMoves {
  readonly #options: FolderMoveOptions;
  /** Each move's `after` at the previous call of `finishAbandoned`. A move's `since` serves as its id. */
  #positions: ReadonlyMap<number, string> = new Map();
  #isFinishing = false;

  constructor(options: FolderMoveOptions) {
    this.#options = options;
  }

  /** Who would gain access if single files got these names. */
  openings(grant: Grant, renames: readonly Rename[]): Promise<readonly Consequence[]> {
    return openingsOf(this.#options, grant, renames);
  }

  /**
   * Checks that the move can start, and returns what the caller must consent to. Changes nothing.
   * @throws {DepositoError} `forbidden`; `precondition-failed` if the move would overwrite its own files
   */
  async consequences(grant: Grant, request: FolderMoveRequest): Promise<readonly Consequence[]> {
    const { from, to } = request;
    const nested = from.startsWith(to) ? from + from.slice(to.length) : undefined;
    // Moving a/b/ to a/ would put a/b/b/f in the place of a/b/f.
    if (nested !== undefined && (await this.#hasFiles(grant, nested)))
      throw new DepositoError(
        "precondition-failed",
        `the files of ${nested} would overwrite those of ${from}: first rename that subfolder with deposito mv`,
      );
    requireSomewhere(grant, "list", from);
    requireSomewhere(grant, "add", to);
    return await folderMoveConsequences(this.#options, grant, request);
  }

  /**
   * Starts a move, and returns what has become of the folder's rules so far. No file moves before `step`. Repeating the
   * request while its move is under way changes nothing.
   * @throws {DepositoError} `consent-required`, `limit-reached`, `node-mismatch`; as `consequences` and `rules.move`
   */
  async start(grant: Grant, request: FolderMoveRequest, consent: Consent): Promise<RulesMoveResult> {
    const { replication, rules } = this.#options;
    const { catalog, applied: checkedAt } = replication;
    const { clientId, keyId, provenBy: secret } = grant;
    const { from, to, mayReplace } = request;
    requireSomewhere(grant, "delete", from);
    const planned = await rules.move(grant, { ...request, isDryRun: true });
    if (this.#ownMove(grant, request) !== undefined) return planned;
    requireConsent(consent, await this.consequences(grant, request));
    if (!hasFeature(readLevel(catalog), "folderMoves"))
      throw new DepositoError(
        "node-mismatch",
        "moving a folder needs cluster level 11: upgrade every node, and then run deposito node raise-level",
      );
    await this.#requireRoom(grant);
    const copied = await rules.move(grant, { ...request, isDryRun: false });
    const sessionLimits = grant.sessionLimits && JSON.stringify(grant.sessionLimits);
    await this.#note({ type: "start-move", clientId, from, to, keyId, secret, sessionLimits, mayReplace, checkedAt });
    this.#ownMove(grant, request);
    return copied;
  }

  /** @throws {DepositoError} `limit-reached` if the user or the client has too many moves under way */
  async #requireRoom({ clientId, keyId, hasFullAccess }: Grant): Promise<void> {
    const { catalog } = this.#options.replication;
    const moves = await readFolderMoves(catalog, maxMovesPerClient, clientId);
    const userOf = (id: KeyId) => readAccessKey(catalog, id)?.parent ?? id;
    if (!hasFullAccess && moves.filter((move) => userOf(move.keyId) === userOf(keyId)).length >= maxMovesPerUser)
      throw new DepositoError("limit-reached", `you are moving ${maxMovesPerUser} folders: wait for one to end`);
    if (moves.length === maxMovesPerClient)
      throw new DepositoError("limit-reached", `${maxMovesPerClient} folders are being moved: wait for one to end`);
  }

  /**
   * Whether this key has started the move, and the move has not ended.
   * @throws {DepositoError} `precondition-failed` if another request is moving the folder
   */
  isUnderWay(grant: Grant, rename: Rename): boolean {
    return this.#ownMove(grant, rename) !== undefined;
  }

  /** Moves the next files of a move that this key has started. */
  async step(context: BatchContext, rename: Rename): Promise<MoveStep> {
    const move = this.#ownMove(context.grant, rename);
    if (move !== undefined) return await this.#step(context, move);
    return { files: [], end: { hasFilesLeft: await this.#hasFiles(context.grant, rename.from) } };
  }

  /** On the leader, finishes the moves that have stood still since the previous call. Call it at regular intervals. */
  async finishAbandoned(signal: AbortSignal): Promise<void> {
    const { replication, logger } = this.#options;
    if (this.#isFinishing || replication.raft().role !== "leader") return;
    this.#isFinishing = true;
    try {
      const moves = await readFolderMoves(replication.catalog, maxWatchedMoves);
      const queue = moves.filter(({ since, after }) => this.#positions.get(since) === after);
      this.#positions = new Map(moves.map(({ since, after }) => [since, after]));
      for (const { clientId, since } of queue) logger.info({ client: clientId, since }, "finishing a folder's move");
      // The moves take turns, so that a large one does not hold up the others.
      for (let move = queue.shift(); move !== undefined && !signal.aborted; move = queue.shift()) {
        const error = await this.#stepFor(move, signal).catch(asExpectedError);
        if (error !== undefined) logger.warn({ since: move.since, reason: error.message }, "a folder's move must wait");
        const current = readFolderMove(replication.catalog, move.clientId, move.from);
        if (error === undefined && current?.since === move.since) queue.push(current);
      }
    } finally {
      this.#isFinishing = false;
    }
  }

  /** Takes a step in the place of the move's caller. A move whose key has lost its secret or its rights just ends. */
  async #stepFor(move: FolderMove, signal: AbortSignal): Promise<undefined> {
    const { replication, clock, openid, logger } = this.#options;
    const { keyId, secret, sessionLimits, clientId, since } = move;
    await replication.barrier();
    const key = Grant.forwarded(replication.catalog, keyId, secret, clock.wallMs(), openid);
    const grant = sessionLimits === undefined ? key : key?.within(JSON.parse(sessionLimits));
    const step = grant && (await this.#auditedStep(grant, move, signal).catch(unlessWithdrawn));
    if (step === undefined) await this.#advance(move, undefined);
    if (step === undefined || step.end?.hasFilesLeft)
      logger.warn({ client: clientId, since }, "a folder's move has ended, and left files under the old name");
  }

  /**
   * Takes a step, and writes its changes and refusals to the audit log. A request would do that, but the leader has
   * none.
   */
  async #auditedStep(grant: Grant, move: FolderMove, signal: AbortSignal): Promise<MoveStep> {
    const { auditMove } = this.#options;
    if (auditMove !== undefined)
      grant.onChange = (change, isCertain) =>
        auditMove(grant, { outcome: isCertain ? "done" : "broken-off", ...change });
    const step = await this.#step({ grant, isAborted: () => signal.aborted }, move);
    for (const file of step.files)
      if ("refusal" in file) auditMove?.(grant, { outcome: "refused", errorCode: file.refusal.code, name: file.name });
    return step;
  }

  async #step(context: BatchContext, move: FolderMove): Promise<MoveStep> {
    const { grant, isAborted = () => false } = context;
    const { from, to } = move;
    const { records, next } = await this.#page(grant, from, move.after || undefined, filesPerStep);
    const files = await this.#moveFiles(context, move, records);
    if (next !== undefined) {
      await this.#advance(move, next);
      return { files };
    }
    const rules = await this.#options.rules.move(grant, { from, to, isDryRun: false, isAborted }).catch(unlessPassing);
    // End the links to the old name, whose guests would otherwise see whatever gets that name next. If the folder had
    // no files, nothing has moved, and the links stay.
    if (records.length > 0 || move.after !== "") await this.#options.folderLinks.endWithFolder(grant, from);
    await this.#advance(move, undefined);
    return { files, end: { hasFilesLeft: await this.#hasFiles(grant, from), ...(rules && { rules }) } };
  }

  async #moveFiles(context: BatchContext, move: FolderMove, records: readonly FileRecord[]): Promise<MovedFile[]> {
    const { replication, changeBatch } = this.#options;
    const read = (name: FileName) => readFile(replication.catalog, move.clientId, name);
    const files: MovedFile[] = [];
    const changes: (FileChange & { readonly type: "edit" })[] = [];
    for (const source of records)
      try {
        const newName = parseFileName(move.to + source.name.slice(move.from.length));
        const replaces = move.mayReplace && source.version <= move.checkedAt && read(newName) !== undefined;
        const preconditions = {
          ifMatch: { type: "tags", tags: [recordTag(source.version)] },
          ifNoneMatch: undefined,
        } as const;
        changes.push({
          type: "edit",
          name: source.name,
          newName,
          metadata: {},
          preconditions,
          noOverwrite: true,
          overwritesUpTo: replaces ? move.checkedAt : undefined,
        });
      } catch (error) {
        files.push({ name: source.name, refusal: asExpectedError(error) });
      }
    const results = await changeBatch(context, changes);
    for (const [at, { name, overwritesUpTo }] of changes.entries()) {
      const result = results[at];
      if (result === undefined) continue;
      if ("value" in result && result.value.type === "edited")
        files.push({ name, record: result.value.record, hasReplaced: overwritesUpTo !== undefined });
      // A refusal is reported only if the file still has its old name. Otherwise the file was deleted meanwhile, or
      // moved by the other node that works on this page.
      if ("refusal" in result && !unlessPassing(result.refusal) && read(name) !== undefined)
        files.push({ name, refusal: result.refusal });
    }
    return files;
  }

  /**
   * The row of this key's move, or undefined if the folder is not being moved.
   * @throws {DepositoError} `precondition-failed` if another request is moving the folder
   */
  #ownMove(grant: Grant, { from, to }: Rename): FolderMove | undefined {
    const move = readFolderMove(this.#options.replication.catalog, grant.clientId, from);
    const sessionLimits = grant.sessionLimits && JSON.stringify(grant.sessionLimits);
    if (move === undefined || (move.to === to && move.keyId === grant.keyId && move.sessionLimits === sessionLimits))
      return move;
    throw new DepositoError("precondition-failed", `another request is moving ${from}: try again when that has ended`);
  }

  async #hasFiles(grant: Grant, folder: string): Promise<boolean> {
    return (await this.#page(grant, folder, undefined, 1)).records.length > 0;
  }

  #page(grant: Grant, prefix: string, after: string | undefined, limit: number): ReturnType<typeof list> {
    const { replication, ticks } = this.#options;
    return list(replication.catalog, ticks, { grant, prefix, delimiter: undefined, after, limit });
  }

  #advance({ clientId, from, since }: FolderMove, after: string | undefined): Promise<void> {
    return this.#note({ type: "advance-move", clientId, from, since, after });
  }

  /** Writes the move's row, without credentials. The row is only bookkeeping: the log checks the key for each file. */
  async #note(command: MoveCommand): Promise<void> {
    await proposeAudited(undefined, this.#options.replication, command);
  }
}

/** @throws {DepositoError} `forbidden` */
function requireSomewhere(grant: Grant, right: "list" | "add" | "delete", folder: string): void {
  if (grant.access.reach(right, folder, { isPrefix: true }) === "none")
    throw lackOf(grant, right, folder, { isPrefix: true });
}

/** Swallows an error that says that the key has lost its secret or its rights. Rethrows any other. */
function unlessWithdrawn(error: unknown): undefined {
  if (!hasCode(error, "forbidden") && !hasCode(error, "unauthenticated")) throw error;
}

/** Swallows a final refusal. Rethrows the error if it is one of `passingCodes`, or if the key's secret is gone. */
function unlessPassing(error: unknown): undefined {
  const { code } = asExpectedError(error);
  if (passingCodes.includes(code) || code === "unauthenticated") throw error;
}
