/**
 * A node's latest failed requests, in a tree of bounded size:
 *
 *   root ─► client ─► caller ─► status and error code ─► address ─► similar failures, oldest first
 *
 * To make room, eviction follows the largest branch at each level, and drops the oldest record there. So a flood
 * displaces its own records, and never those of a smaller branch. A leaf is listed as one failure with a count.
 */

import type { FailedRequest, RecordFilter, RequestRecord, RequestScope } from "../../base/telemetry/request-record.ts";
import { bucketOfRecord, matchesFilter, type StoredRecord } from "./records.ts";

const maxBytes = 2 << 20;
/** With more leaves than this, an address is probably guessing buckets, and its failures fold across buckets too. */
const maxLeavesByBucket = 16;

interface Branch {
  /** Ordered by their latest failure, oldest first. */
  readonly children: Map<string | null, Branch>;
  /** Empty except in a leaf. */
  readonly records: StoredRecord[];
  readonly firstAt: string;
  /** Includes evicted records. */
  count: number;
  sizeBytes: number;
}

export class RecentFailures {
  readonly #root = newBranch("");

  add(stored: StoredRecord): void {
    const { record } = stored;
    this.#root.sizeBytes += stored.sizeBytes;
    let branch = this.#root;
    for (const key of [record.client, record.caller, `${record.status} ${record.errorCode}`, record.address])
      branch = growChild(branch, key, stored);
    growChild(branch, leafKey(branch, record), stored).records.push(stored);
    while (this.#root.sizeBytes > maxBytes) evict(this.#root);
  }

  list(scope: RequestScope, filter: RecordFilter): FailedRequest[] {
    const branch = scope === undefined ? this.#root : this.#root.children.get(scope);
    return branch === undefined ? [] : failuresUnder(branch, filter);
  }
}

function newBranch(firstAt: string): Branch {
  return { children: new Map(), records: [], firstAt, count: 0, sizeBytes: 0 };
}

function growChild({ children }: Branch, key: string | null, { record, sizeBytes }: StoredRecord): Branch {
  const child = children.get(key) ?? newBranch(record.at);
  children.delete(key);
  children.set(key, child);
  child.count += 1;
  child.sizeBytes += sizeBytes;
  return child;
}

/** Reasons that differ only in the name, or in numbers such as times and sizes, are the same cause. */
function leafKey({ children }: Branch, record: RequestRecord): string {
  const bucket = bucketOfRecord(record) ?? "";
  const reason = (record.reason ?? "").replaceAll(record.name ?? "", "").replaceAll(bucket, "");
  const cause = `${record.method} ${record.operation} ${reason.replace(/\d[\d.,]+/g, "")}`;
  const key = `${bucket}/${cause}`;
  return children.has(key) || children.size < maxLeavesByBucket ? key : cause;
}

/** Drops one record, and returns its size. */
function evict(branch: Branch): number {
  let largest: readonly [string | null, Branch] | undefined;
  for (const entry of branch.children) if (largest === undefined || isLarger(entry[1], largest[1])) largest = entry;
  const freedBytes = largest === undefined ? (branch.records.shift()?.sizeBytes ?? 0) : evict(largest[1]);
  if (largest?.[1].sizeBytes === 0) branch.children.delete(largest[0]);
  branch.sizeBytes -= freedBytes;
  return freedBytes;
}

/** Compares in steps of 2 KiB. Otherwise a new record would give way to old ones that are a few characters shorter. */
function isLarger(one: Branch, other: Branch): boolean {
  return one.sizeBytes >> 11 > other.sizeBytes >> 11;
}

function failuresUnder(branch: Branch, filter: RecordFilter): FailedRequest[] {
  if (branch.children.size > 0) return [...branch.children.values()].flatMap((child) => failuresUnder(child, filter));
  const matching = branch.records.filter(({ record }) => matchesFilter(record, filter));
  const [first, last] = [matching[0], matching.at(-1)];
  if (first === undefined || last === undefined) return [];
  const { count, firstAt } =
    matching.length === branch.records.length ? branch : { count: matching.length, firstAt: first.record.at };
  return [{ ...last.record, count, firstAt }];
}
