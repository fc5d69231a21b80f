/** Brings files back from a recovery point of the backup, with one request for each batch. */

import type { Abortable, Connection } from "../connection/connection.ts";
import { pointReverted } from "../connection/response-checks.ts";
import type { PointReverted } from "../wire/versions.ts";

export interface PointRevertOptions extends Abortable {
  /** The id of one of `versions.points()`. */
  readonly point: string;
  /** Revert the files whose names start with this prefix. */
  readonly prefix?: string | undefined;
  /** Must be true in place of a `prefix`, to select all files. */
  readonly all?: boolean | undefined;
  /** Revert only the file whose whole name is `prefix`. */
  readonly exact?: boolean | undefined;
  /** Replaces `prefix` in the names of the restored files. Nothing is deleted then. */
  readonly into?: string | undefined;
  /** Keep the files that were added since the point. They also stay if any file does not come back. */
  readonly keepAdded?: boolean | undefined;
  /** Report what would happen if all were confirmed, and change nothing. */
  readonly dryRun?: boolean | undefined;
  /** The result of a dry run. Only its `destroyedNames` are destroyed, and only its `publishedNames` published. */
  readonly confirmed?: PointRevertResult | undefined;
  /** Called with the result so far after each request. */
  readonly onProgress?: ((soFar: PointRevertResult) => void) | undefined;
}

export type PointRevertResult = Omit<PointReverted, "next">;

type Confirmation = Pick<PointReverted, "destroyedNames" | "publishedNames" | "upTo"> & { lastName: string };

/** A name can be in both lists, and a request's JSON may have 64 KiB. */
const nameBytesPerPart = 20_000;
const leftLists = ["unconfirmedNames", "refusedNames", "lostNames", "busyNames"] as const;
const nameLists = ["revertedNames", "deletedNames", "destroyedNames", "publishedNames", ...leftLists] as const;

export async function revertToPoint(connection: Connection, options: PointRevertOptions): Promise<PointRevertResult> {
  const { point, prefix = "", all, exact, into, keepAdded, dryRun, confirmed, onProgress, signal } = options;
  const path = `/v1/points/reverts${dryRun === true ? "?dryRun=true" : ""}`;
  let sum: PointRevertResult | undefined;
  const take = async (step: "restore" | "delete", planned: readonly string[] = []): Promise<PointRevertResult> => {
    const parts = confirmed === undefined ? [] : confirmationParts(confirmed, planned);
    for (let at = 0, after: string | undefined; ;) {
      const { lastName, ...part } = parts[at] ?? {};
      const through = at + 1 < parts.length ? prefix + lastName?.slice((into ?? prefix).length) : undefined;
      const json = {
        point,
        prefix,
        all: all || undefined,
        exact,
        into,
        step,
        after,
        through,
        confirmed: parts[at] && part,
      };
      const request = { method: "POST", path, json, isChange: dryRun !== true, signal };
      const { next, ...page } = await connection.requestJson(request, pointReverted);
      sum = sum === undefined ? page : addTo(sum, page);
      onProgress?.(sum);
      after = next ?? through;
      if (after === undefined) return sum;
      if (next === null) at += 1;
    }
  };
  const restored = await take("restore", confirmed?.revertedNames);
  // A file that was added since may be the renamed or only copy of one that did not come back.
  const isWhole = leftLists.every((list) => restored[list].length === 0);
  const deletes = isWhole && into === undefined && keepAdded !== true && confirmed?.deletedNames.length !== 0;
  return deletes ? await take("delete", confirmed?.deletedNames) : restored;
}

/** Divides what the plan confirms of the `planned` names, which are in order, among requests. */
function confirmationParts(plan: PointRevertResult, planned: readonly string[]): readonly Confirmation[] {
  const [destroyed, published] = [new Set(plan.destroyedNames), new Set(plan.publishedNames)];
  const parts: Confirmation[] = [];
  let bytes = 0;
  for (const name of planned.filter((each) => destroyed.has(each) || published.has(each))) {
    const part = (parts[Math.floor(bytes / nameBytesPerPart)] ??= {
      destroyedNames: [],
      publishedNames: [],
      upTo: plan.upTo,
      lastName: name,
    });
    if (destroyed.has(name)) part.destroyedNames.push(name);
    if (published.has(name)) part.publishedNames.push(name);
    part.lastName = name;
    bytes += new TextEncoder().encode(`${JSON.stringify(name)},`).length;
  }
  return parts;
}

function addTo(sum: PointRevertResult, part: PointRevertResult): PointRevertResult {
  for (const list of nameLists) sum[list].push(...part[list]);
  sum.doubtfulNames?.push(...(part.doubtfulNames ?? []));
  // In a dry run, each batch finds its bucket deleted.
  const buckets = new Map([...(sum.buckets ?? []), ...(part.buckets ?? [])].map((each) => [each.name, each]));
  return {
    ...sum,
    buckets: [...buckets.values()],
    unguardedBuckets: [...new Set([...(sum.unguardedBuckets ?? []), ...(part.unguardedBuckets ?? [])])],
    unchanged: sum.unchanged + part.unchanged,
    bytes: sum.bytes + part.bytes,
  };
}
