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
import type { ClientId } from "../../base/ids.ts";
import { agesFrom } from "../../catalog/file-changes.ts";
import { presentNodes } from "../../catalog/holders.ts";
import { clientRange, fileRange, rulesKey } from "../../catalog/keys.ts";
import { listedFile } from "../../catalog/listed-file.ts";
import { placementMembers, storingMembers } from "../../catalog/members.ts";
import { sameValue } from "../../catalog/overlay.ts";
import { fileTag, recordTag } from "../../catalog/preconditions.ts";
import { type RuleWork, ruleWork } from "../../catalog/rule-work.ts";
import { decodeRules, type FolderRules, rulesFor } from "../../catalog/rules.ts";
import { clientOfRow } from "../../catalog/tables.ts";
import type { FileCommand, FileRecord, WallMs } from "../../catalog/types.ts";
import type { AgeClock } from "../../consensus/agreed-time.ts";
import type { Replication } from "../../consensus/types.ts";
import { rankTakers } from "../replica-ranking.ts";
import { proposeInSteps } from "../together.ts";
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
  /** When all files of a client were looked at, and by which rules. */
  readonly #looked = new Map<ClientId, { readonly rules: Uint8Array; readonly atMs: number }>();

  constructor(options: RuleWalkOptions) {
    this.#options = options;
    this.#rounds = new SteppedRounds(options.clock, rulesEveryMs, () => this.#round());
  }

  /** Begins anew, with the next leader. */
  reset(): void {
    this.#rounds.reset();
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
      for (const { clientId, hasRules } of rows.map(clientOfRow)) {
        const value = hasRules === true ? catalog.get(rulesKey(clientId)) : undefined;
        if (value === undefined) continue;
        const looked = this.#looked.get(clientId);
        const nowMs = clock.monotonicMs();
        const isSame = looked !== undefined && sameValue(looked.rules, value);
        if (isSame && nowMs - looked.atMs < filesEveryMs) continue;
        for (const folder of foldersOf(decodeRules(value))) yield* this.#inFolder(clientId, folder, value);
        yield* endUploads(this.#options.group, { clientId, nowMs: clock.wallMs() });
        this.#looked.set(clientId, { rules: value, atMs: nowMs });
      }
      yield;
    }
  }

  /** Ends where the client's rules, as `value` has them, are changed: the next round goes by the new ones. */
  async *#inFolder(clientId: ClientId, folder: string, value: Uint8Array): AsyncGenerator<void, void> {
    const { clock, group } = this.#options;
    const rules = decodeRules(value);
    for await (const rows of rangePages(group, fileRange(clientId, folder, undefined))) {
      if (!sameValue(group.catalog.get(rulesKey(clientId)), value)) return;
      const nowMs = clock.wallMs();
      const mostReplicas = storingMembers(group.members()).length;
      const commands = rows.flatMap((row) => {
        const file = listedFile(clientId, row);
        const work = ruleWork(rulesFor(rules, file.name), file, { nowMs, mostReplicas });
        return (work && this.#commandFor(file, work, nowMs)) ?? [];
      });
      yield* proposeInSteps(group, commands);
      yield;
    }
  }

  /** Undefined: it has to wait for room. */
  #commandFor(file: FileRecord, work: RuleWork, at: WallMs): FileCommand | undefined {
    const { group } = this.#options;
    const { clientId, name, version, blob } = file;
    const only = (tag: string) => ({ ifMatch: { type: "tags", tags: [tag] }, ifNoneMatch: undefined }) as const;
    if (work.type === "keep") return undefined;
    if (work.type === "remove") {
      const preconditions = only(fileTag(blob.sha256));
      return { type: "remove", clientId, name, preconditions, at, agesFrom: agesFrom(file) };
    }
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
  const folders = rules
    .filter(({ replicas, later, removeAfterMs }) => (replicas ?? later ?? removeAfterMs) !== undefined)
    .map(({ folder }) => folder);
  return folders.filter((folder) => !folders.some((other) => other !== folder && folder.startsWith(other)));
}
