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
  /** Set once the move has ended. `rules` is unknown if another node took the last step. */
  readonly end?: { readonly hasFilesLeft: boolean; readonly rules?: RulesMoveResult };
}

const filesPerStep = 1000;
const maxMovesPerClient = 100;
/** Without full access. A user's own keys count as the user, so that nobody can take all of the client's moves. */
const maxMovesPerUser = 20;
const maxWatchedMoves = 10_000;
/** These say nothing about the file, so the step is taken again. */
const passingCodes: readonly ErrorCode[] = ["no-quorum", "not-enough-nodes", "node-busy", "upload-aborted"];

export class FolderMoves {
  readonly #options: FolderMoveOptions;
  /** Where each move stood at the previous call of `finishAbandoned`, by its `since`. */
  #positions: ReadonlyMap<number, string> = new Map();
  #isFinishing = false;

  constructor(options: FolderMoveOptions) {
    this.#options = options;
  }

  /** Who would gain access if single files got these names. */
  openings(grant: Grant, renames: readonly Rename[]): Promise<readonly Consequence[]> {
    return openingsOf(this.#options, grant, renames);
  }

  /** @throws {DepositoError} `forbidden`; `precondition-failed` if the move would overwrite its own files */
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
   * Returns what has become of the rules so far. Repeating the request while its move is under way changes nothing.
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

  /** @throws {DepositoError} `limit-reached` */
  async #requireRoom({ clientId, keyId, hasFullAccess }: Grant): Promise<void> {
    const { catalog } = this.#options.replication;
    const moves = await readFolderMoves(catalog, maxMovesPerClient, clientId);
    const userOf = (id: KeyId) => readAccessKey(catalog, id)?.parent ?? id;
    if (!hasFullAccess && moves.filter((move) => userOf(move.keyId) === userOf(keyId)).length >= maxMovesPerUser)
      throw new DepositoError("limit-reached", `you are moving ${maxMovesPerUser} folders: wait for one to end`);
    if (moves.length === maxMovesPerClient)
      throw new DepositoError("limit-reached", `${maxMovesPerClient} folders are being moved: wait for one to end`);
  }

  /** Whether this key has started the move, and it has not ended. @throws as `start` if another is moving the folder */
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

  /** No request reports the leader's steps to the audit log. */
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
    // Their guests would otherwise see whatever gets the old name next. A folder without files has not moved.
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
      // A file that is gone was deleted meanwhile, or moved by the other node that works on this page.
      if ("refusal" in result && !unlessPassing(result.refusal) && read(name) !== undefined)
        files.push({ name, refusal: result.refusal });
    }
    return files;
  }

  /** @throws {DepositoError} `precondition-failed` if another request is moving the folder */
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

  /** The row is only bookkeeping. The log checks the key for each file. */
  async #note(command: MoveCommand): Promise<void> {
    await proposeAudited(undefined, this.#options.replication, command);
  }
}

/** @throws {DepositoError} `forbidden` */
function requireSomewhere(grant: Grant, right: "list" | "add" | "delete", folder: string): void {
  if (grant.access.reach(right, folder, { isPrefix: true }) === "none")
    throw lackOf(grant, right, folder, { isPrefix: true });
}

/** @throws the error, unless it says that the key may not go on */
function unlessWithdrawn(error: unknown): undefined {
  if (!hasCode(error, "forbidden") && !hasCode(error, "unauthenticated")) throw error;
}

/** @throws the error, if trying again can help or the key's secret is gone */
function unlessPassing(error: unknown): undefined {
  const { code } = asExpectedError(error);
  if (passingCodes.includes(code) || code === "unauthenticated") throw error;
}
