/**
 * Does what the rules of folders ask for files that are there: another replica count, or the end, once they are old enough.
 * Each is an ordinary edit or removal, with the record's version as its condition, and so counts once whoever orders it.
 *
 *   clients with rules ──► their folders with such rules ──► pages of files ──► edit, remove
 *                      └─► their unfinished uploads (`upload-ends.ts`)       ──► remove
 *
 * Nothing has to be remembered: the next leader finds the same in the catalog. A round that found nothing is followed by a long rest,
 * unless the rules were changed.
 */
import type { ClientId, Sha256 } from "../../base/ids.ts";
import { agesFrom } from "../../catalog/file-changes.ts";
import { rulesOfClient } from "../../catalog/folders/lookup.ts";
import { presentNodes } from "../../catalog/holders.ts";
import { clientRange, fileRange } from "../../catalog/keys.ts";
import { listedFile } from "../../catalog/listed-file.ts";
import { isLocked } from "../../catalog/locks.ts";
import { placementMembers, storingMembers } from "../../catalog/members.ts";
import { fileTag, recordTag } from "../../catalog/preconditions.ts";
import { type RuleWork, ruleWork } from "../../catalog/rule-work.ts";
import type { FolderRules } from "../../catalog/rules.ts";
import { clientOfRow, readClient } from "../../catalog/tables.ts";
import type { FileCommand, FileRecord, WallMs } from "../../catalog/types.ts";
import type { AgeClock } from "../../consensus/agreed-time.ts";
import type { Replication } from "../../consensus/types.ts";
import { rankTakers } from "../replica-ranking.ts";
import { proposeInSteps } from "../together.ts";
import { RulesCache } from "./client-rules.ts";
import type { FillsOptions } from "./disk-fills.ts";
import { rangePages } from "./range-pages.ts";
import { SteppedRounds } from "./stepped-rounds.ts";
import { endUploads } from "./upload-ends.ts";

export interface RuleWalkOptions extends FillsOptions {
  readonly group: Pick<Replication, "catalog" | "members" | "propose" | "totals">;
  readonly clock: AgeClock;
}

/** Rules speak of days; but somebody may wait for what was just changed. */
const filesEveryMs = 3_600_000;
const rulesEveryMs = 10_000;

export class RuleWalk {
  readonly #options: RuleWalkOptions;
  readonly #rounds: SteppedRounds;
  readonly #rules = new RulesCache();
  /** When all files of a client were looked at, and by which rules. */
  readonly #looked = new Map<ClientId, { readonly rules: Sha256; readonly atMs: number }>();

  constructor(options: RuleWalkOptions) {
    this.#options = options;
    this.#rounds = new SteppedRounds(options.clock, rulesEveryMs, () => this.#round());
  }

  /** Begins anew, with the next leader. */
  reset(): void {
    this.#rounds.reset();
    this.#rules.clear();
    this.#looked.clear();
  }

  /** One page. True: there are more. @throws {DepositoError} what `propose` and the catalog throw; the round begins anew then */
  step(): Promise<boolean> {
    return this.#rounds.step();
  }

  async *#round(): AsyncGenerator<void, void> {
    const { clock } = this.#options;
    const { catalog } = this.#options.group;
    for await (const rows of rangePages(this.#options.group, clientRange(undefined))) {
      for (const client of rows.map(clientOfRow)) {
        if (client.hasRules !== true && client.folders === undefined) continue;
        const { clientId } = client;
        const { all, mark } = await this.#rules.of(catalog, client);
        const looked = this.#looked.get(clientId);
        const nowMs = clock.monotonicMs();
        if (looked?.rules === mark && nowMs - looked.atMs < filesEveryMs) continue;
        for (const folder of foldersOf(all)) yield* this.#inFolder(clientId, folder);
        if (all.some(({ endUploadsMs = 0 }) => endUploadsMs > 0))
          yield* endUploads(this.#options.group, { clientId, nowMs: clock.wallMs() });
        this.#looked.set(clientId, { rules: mark, atMs: nowMs });
      }
      yield;
    }
  }

  async *#inFolder(clientId: ClientId, folder: string): AsyncGenerator<void, void> {
    const { clock, group } = this.#options;
    for await (const rows of rangePages(group, fileRange(clientId, folder, undefined))) {
      const client = readClient(group.catalog, clientId);
      const nowMs = clock.wallMs();
      const mostReplicas = storingMembers(group.members()).length;
      const commands = rows.flatMap((row) => {
        const file = listedFile(clientId, row);
        const work = ruleWork(rulesOfClient(group.catalog, client, file.name), file, { nowMs, mostReplicas });
        return (work && this.#commandFor(file, work, nowMs)) ?? [];
      });
      yield* proposeInSteps(group, commands);
      yield;
    }
  }

  /** Undefined: it has to wait for free space, or for the end of a lock. */
  #commandFor(file: FileRecord, work: RuleWork, at: WallMs): FileCommand | undefined {
    const { group } = this.#options;
    const { clientId, name, version, blob } = file;
    const only = (tag: string) => ({ ifMatch: { type: "tags", tags: [tag] }, ifNoneMatch: undefined }) as const;
    if (work.type === "keep") return undefined;
    if (work.type === "remove") {
      const preconditions = only(fileTag(blob.sha256));
      return { type: "remove", clientId, name, preconditions, at, agesFrom: agesFrom(file) };
    }
    if (work.replicas < file.replicas && isLocked(file, at)) return undefined;
    const known = { ...this.#options, totals: group.totals() };
    const { fit } = rankTakers(file, placementMembers(group.members()), known);
    const { replicas } = work;
    if (replicas - file.replicas > fit.length) return undefined;
    // Of the nodes that have one, those that are up keep theirs.
    const up = presentNodes(file.holders).filter((node) => this.#options.heard(node)?.alive === true);
    const terms = { replicas, contentType: undefined, ranking: [...fit, ...up], isByRule: true } as const;
    return { type: "edit", clientId, name, preconditions: only(recordTag(version)), at, ...terms };
  }
}

/** Those with rules for the files that are in them, without those that lie in another one. */
function foldersOf(rules: readonly FolderRules[]): readonly string[] {
  const folders: string[] = [];
  // They are sorted, so the folders in one follow it directly.
  for (const { folder, replicas, later, removeAfterMs } of rules) {
    const last = folders.at(-1);
    const isCovered = last !== undefined && folder.startsWith(last);
    if (!isCovered && (replicas ?? later ?? removeAfterMs) !== undefined) folders.push(folder);
  }
  return folders;
}
