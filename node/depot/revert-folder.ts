import { DepositoError } from "../base/errors.ts";
import type { ClientId } from "../base/ids.ts";
import type { Pace } from "../base/spare-time.ts";
import { originOf } from "../catalog/file-changes.ts";
import { keptFor } from "../catalog/former-versions.ts";
import { countPresent } from "../catalog/holders.ts";
import { afterFilePrefix, fileRange, type KeyRange, rangeFrom } from "../catalog/keys.ts";
import { listedFile } from "../catalog/listed-file.ts";
import { type FileName, formerNames, formerNamesOf, nameBefore } from "../catalog/names.ts";
import { contentAt } from "../catalog/past.ts";
import { fileTag } from "../catalog/preconditions.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { readRules, rulesFor } from "../catalog/rules.ts";
import { type Row, readClient } from "../catalog/tables.ts";
import type { Command, FileRecord, Outcome, WallMs } from "../catalog/types.ts";
import { pagesOfRows } from "../upkeep/holder/row-pages.ts";
import { forbidden, withoutCounts } from "./allowed.ts";
import type { Grant } from "./grant.ts";
import { BatchOrders } from "./many/batch-orders.ts";
import type { ManyCommands } from "./many/many-commands.ts";
import type { DepotOptions } from "./options.ts";
import { proposeAllAs } from "./propose.ts";
import { comeBack } from "./revert.ts";
import type { Asked } from "./types.ts";
import { placeOf } from "./versions.ts";

export interface FolderRevert extends Pick<Asked, "grant" | "hasLeft"> {
  /** Where the request may be repeated: then each file goes back once, whatever has become of it since. */
  readonly commands?: ManyCommands | undefined;
  /** What the names begin with. */
  readonly folder: string;
  /** Only the file whose whole name is `folder`. */
  readonly isExact?: boolean | undefined;
  readonly to: WallMs;
  /** Only says what would come of it. */
  readonly isDryRun: boolean;
  /** The last name of the page before. */
  readonly after: FileName | undefined;
}

/** Of a part of the folder, so that each request ends soon, and an interrupted one goes on where it was. */
export interface FolderReverted {
  /** Files that have their former content again. */
  readonly reverted: number;
  /** Files that came later, and are former versions now. */
  readonly removed: number;
  readonly unchanged: number;
  /** Files whose content of then is not kept any more: they stay as they are. */
  readonly lost: number;
  /** Files that were changed meanwhile, and stay. */
  readonly busy: number;
  readonly next: FileName | undefined;
}

/** What a name has now and had before, the newest first. */
interface Past {
  readonly name: FileName;
  readonly records: FileRecord[];
}
type FileCommand = Extract<Command, { readonly type: "edit" | "remove" }>;
/** What is to be done for a name; a text: nothing, for this reason. */
type Step = { readonly kind: Kind; readonly command: FileCommand } | Kind | "unchanged" | "lost" | "busy";
type Kind = "reverted" | "removed";

/** In one entry of the log. */
const changesAtOnce = 256;
const changesPerPage = 1024;
const namesPerPage = 20_000;

/**
 * Gives the files of a folder the content again that they had at a time. Nothing is lost by it: what they have now stays as former
 * versions, and where none are kept it stays the file.
 * @throws {DepositoError} `forbidden`, `not-enough-space`, `upload-aborted`, `no-quorum`
 */
export async function revertFolder(
  options: DepotOptions & { readonly pace: Pace },
  request: FolderRevert,
): Promise<FolderReverted> {
  const { grant, hasLeft, isDryRun } = request;
  const orders = new BatchOrders(options.replication, request.commands);
  if (!grant.may("write")) throw forbidden(grant.may("add") ? "only add new files" : "only read");
  const counts = { reverted: 0, removed: 0, unchanged: 0, lost: 0, busy: 0 };
  let due: Exclude<Step, string>[] = [];
  const carryOut = async () => {
    const some = due;
    due = [];
    if (hasLeft?.() === true) throw new DepositoError("upload-aborted", "the client went away");
    const commands = some.map(({ command }) => ({ ...command, asker: { hasLeft } }));
    const outcomes = isDryRun || some.length === 0 ? [] : await proposeAllAs(grant, orders, commands);
    for (const [at, { kind }] of some.entries()) counts[isDone(grant, outcomes[at]) ? kind : "busy"] += 1;
  };
  let [names, changes] = [0, 0];
  const doneBefore = isDryRun ? () => undefined : formerSteps(options, request);
  for await (const past of pastsOf(options, request)) {
    // A name sorts before all others that begin with it.
    if (request.isExact === true && past.name !== request.folder) break;
    const step = doneBefore(past) ?? stepFor(options, request, past);
    if (typeof step === "string") counts[step] += 1;
    else due.push(step);
    names += 1;
    changes += typeof step === "string" && step !== "reverted" && step !== "removed" ? 0 : 1;
    const isLast = names === namesPerPage || changes === changesPerPage;
    if (due.length === changesAtOnce || isLast) await carryOut();
    if (isLast) return { ...counts, next: past.name };
  }
  await carryOut();
  return { ...counts, next: undefined };
}

/** What came of a name when the same request was carried out before. What it had not changed, others may have changed since. */
function formerSteps(
  { replication: { catalog } }: DepotOptions,
  { commands }: FolderRevert,
): (past: Past) => Step | undefined {
  const before = commands?.before(catalog);
  if (before === undefined) return () => undefined;
  const kinds = new Map<FileName, Kind>();
  for (const [name, effects] of before.effects)
    kinds.set(nameBefore(name) ?? name, effects.includes("edited") ? "reverted" : "removed");
  const isLater = (record: FileRecord) => originOf(record).version > before.since;
  return ({ name, records }) => kinds.get(name) ?? (records.some(isLater) ? "busy" : undefined);
}

function stepFor({ replication, clock }: DepotOptions, { grant, to }: FolderRevert, { name, records }: Past): Step {
  const { catalog } = replication;
  const nowMs = clock.wallMs();
  const now = records.find(({ ended }) => ended === undefined);
  const then = contentAt(records, to);
  if (typeof then === "object" && then === now) return "unchanged";
  const rules = rulesFor(readRules(catalog, readClient(catalog, grant.clientId)), name);
  if (typeof then === "object") {
    const isLost = countPresent(then.holders) === 0 || (now !== undefined && keptFor(rules, now) === 0);
    return isLost ? "lost" : { kind: "reverted", command: comeBack(then, name, nowMs) };
  }
  if (now === undefined) return then === "none" ? "unchanged" : "lost";
  const { forgottenTo = 0 } = readClient(catalog, grant.clientId) ?? {};
  const isKnown = then === "none" && nowMs - to < keptFor(rules, now) && forgottenTo <= to;
  if (!isKnown) return "lost";
  return { kind: "removed", command: removal(now, nowMs) };
}

function removal({ clientId, name, blob }: FileRecord, at: WallMs) {
  const ifMatch = { type: "tags", tags: [fileTag(blob.sha256)] } as const;
  return {
    type: "remove",
    clientId,
    name,
    preconditions: { ifMatch, ifNoneMatch: undefined },
    at,
    sparesFormer: true,
  } as const satisfies Command;
}

/** False: the file has changed meanwhile. */
function isDone(grant: Grant, outcome: Outcome | undefined): boolean {
  if (outcome?.type !== "refused") return true;
  if (outcome.code === "precondition-failed" || outcome.code === "file-not-found") return false;
  throw withoutCounts(grant, refusalError(outcome));
}

/** All names behind `after` that have or had a file, in their order. */
async function* pastsOf(
  options: DepotOptions & { readonly pace: Pace },
  { grant, folder, after }: FolderRevert,
): AsyncGenerator<Past> {
  const within = grant.within(folder);
  if (within === undefined) return;
  const { clientId } = grant;
  const present = fileRange(clientId, within, after);
  const all = fileRange(clientId, formerNames(within), undefined);
  const former = after === undefined ? all : rangeFrom(all, afterFilePrefix(clientId, formerNamesOf(after)));
  const lines = [recordsOf(options, clientId, present), recordsOf(options, clientId, former)];
  const heads = await Promise.all(lines.map(async (line) => (await line.next()).value));
  for (;;) {
    const names = heads.flatMap((record) => (record === undefined ? [] : Buffer.from(placeOf(record).name)));
    const first = names.toSorted((one, other) => Buffer.compare(one, other))[0]?.toString() as FileName | undefined;
    if (first === undefined) return;
    const records: FileRecord[] = [];
    for (const [at, line] of lines.entries()) {
      for (let head = heads[at]; head !== undefined && placeOf(head).name === first; ) {
        records.push(head);
        head = (await line.next()).value;
        heads[at] = head;
      }
    }
    yield { name: first, records };
  }
}

async function* recordsOf(
  options: DepotOptions & { readonly pace: Pace },
  clientId: ClientId,
  range: KeyRange,
): AsyncGenerator<FileRecord, undefined> {
  const { signal } = new AbortController();
  const read = (row: Row) => listedFile(clientId, row);
  for await (const page of pagesOfRows(options, { signal, range, read })) yield* page;
  return undefined;
}
