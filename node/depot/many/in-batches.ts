import { hash } from "node:crypto";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import type { Turns } from "../../base/turns.ts";
import type { Effect } from "../../catalog/batch-answers.ts";
import { hasTerms } from "../../catalog/file-terms.ts";
import { holdsAt } from "../../catalog/level.ts";
import { readFile, readLevel } from "../../catalog/tables.ts";
import type { CatalogView, FileRecord } from "../../catalog/types.ts";
import type { Replication } from "../../consensus/types.ts";
import { fileToCopy } from "../history/move-copy.ts";
import type { Asked } from "../types.ts";
import { BatchOrders } from "./batch-orders.ts";
import { formerEffects, namesOf } from "./former-effects.ts";
import { changeOne, depositOne, eachOf, oneByOne, type SingleVerbs } from "./one-by-one.ts";
import type { AskedOfMany, ChangeAnswer, FileChange, ManyVerbs, Result, SmallDeposit } from "./types.ts";

/** Moves of S3 versions in one batch copy at the same time, and the first copy waits for the last as an orphaned blob. */
const mostCopies = 64;
const mostCopiedBytes = 256 * 1024 * 1024;

export interface ManyOptions {
  readonly replication: Pick<Replication, "catalog" | "propose">;
  readonly clock: Pick<Clock, "wallMs">;
  /** Of the event loop: each begins the work for one batch. */
  readonly turns: Turns;
}

/**
 * The verbs for many files by those for one, of which the commands travel together. What came of a file when the request was carried
 * out before is answered again. In a group whose level has no batches each command is an entry.
 */
export function inBatches(options: ManyOptions, depot: SingleVerbs): ManyVerbs {
  const { replication, clock, turns } = options;
  const { catalog } = replication;
  const singly = oneByOne(depot);
  const hasBatches = () => holdsAt(readLevel(catalog), "one entry changes many files");

  async function together<Item extends Pick<FileChange, "name">, Answer>(
    { commands, ...asked }: AskedOfMany,
    items: readonly Item[],
    act: (item: Item, one: Asked) => Promise<Answer>,
    repeat: (item: Item) => Answer | undefined,
  ): Promise<readonly Result<Answer>[]> {
    await turns.next();
    const batch = new BatchOrders(replication, commands);
    return await eachOf(items, (item) =>
      batch.during(async () => repeat(item) ?? (await act(item, { ...asked, batch }))),
    );
  }

  return {
    async depositMany(asked, files) {
      if (!hasBatches()) return await singly.depositMany(asked, files);
      const repeat = ({ name, bytes, declaredSha256 }: SmallDeposit) => {
        const { clientId } = asked.grant;
        const hasBytes = (record: FileRecord | undefined) =>
          record?.blob.sha256 === (declaredSha256 ?? hash("sha256", bytes));
        const effect = asked.commands?.formerDeposit(catalog, name, () => hasBytes(readFile(catalog, clientId, name)));
        return effect && { outcome: outcomeOf(effect), record: asItWas(catalog, clientId, name, hasBytes) };
      };
      return await together(asked, files, (file, one) => depositOne(depot, one, file), repeat);
    },
    async changeMany(asked, changes) {
      const results: Result<ChangeAnswer>[] = [];
      const known = formerEffects(changes, asked.commands?.before(catalog)?.effects);
      const repeat = (change: FileChange) => {
        const effect = known.get(change);
        return effect && repeatedChange(catalog, asked.grant.clientId, change, effect);
      };
      const act = (change: FileChange, one: Asked) => changeOne(depot, one, change);
      const copied = (change: FileChange) =>
        change.type === "edit" ? fileToCopy(catalog, asked.grant, change, clock.wallMs()) : undefined;
      for (const some of apart(changes, copied))
        results.push(...(await (hasBatches() ? together(asked, some, act, repeat) : singly.changeMany(asked, some))));
      return results;
    },
  };
}

/** Changes that follow each other and are of different files: only these may be decided at the same time. */
function* apart(
  changes: readonly FileChange[],
  copied: (change: FileChange) => FileRecord | undefined,
): Generator<readonly FileChange[]> {
  let some: FileChange[] = [];
  let [copies, copiedBytes] = [0, 0];
  const names = new Set<string>();
  for (const change of changes) {
    const own = namesOf(change);
    if (copies === mostCopies || copiedBytes >= mostCopiedBytes || own.some((name) => names.has(name))) {
      yield some;
      some = [];
      [copies, copiedBytes] = [0, 0];
      names.clear();
    }
    const file = copied(change);
    if (file !== undefined) [copies, copiedBytes] = [copies + 1, copiedBytes + file.blob.sizeBytes];
    some.push(change);
    for (const name of own) names.add(name);
  }
  if (some.length > 0) yield some;
}

/** @throws {DepositoError} `precondition-failed` */
function repeatedChange(
  catalog: CatalogView,
  clientId: ClientId,
  change: FileChange,
  effect: Effect | "refused",
): ChangeAnswer {
  if (effect === "refused")
    throw new DepositoError("precondition-failed", "this change was refused before, and a later one was made");
  if (change.type === "remove") return { type: "removed" };
  if (change.type === "deposit") {
    const record = asItWas(catalog, clientId, change.name, ({ blob }) => blob.sha256 === change.sha256);
    return { type: "deposited", outcome: outcomeOf(effect), record };
  }
  const { name, newName = name, terms } = change;
  return { type: "edited", record: asItWas(catalog, clientId, newName, (record) => hasTerms(record, terms)) };
}

function outcomeOf(effect: Effect) {
  return effect === "edited" || effect === "done" ? "unchanged" : effect;
}

/** @throws {DepositoError} `precondition-failed`: another request has changed the file since */
function asItWas(
  catalog: CatalogView,
  clientId: ClientId,
  name: FileRecord["name"],
  isSame: (record: FileRecord) => boolean,
): FileRecord {
  const record = readFile(catalog, clientId, name);
  if (record !== undefined && isSame(record)) return record;
  throw new DepositoError("precondition-failed", "this request has changed the file before, and another one has since");
}
