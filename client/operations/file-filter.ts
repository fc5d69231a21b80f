/** The conditions by which a node filters a listing or its totals. */

import type { Query } from "../connection/paging.ts";
import type { FileRecordJson } from "../wire.ts";

/** A file must meet every condition that is given. A node before 0.11.0 refuses each with `invalid-query`. */
export interface FileFilter {
  /**
   * A pattern for the file's whole name without its folders, ignoring case and accents. `*` stands for any text. A
   * pattern with a `/` is compared with the whole path after the prefix instead.
   */
  readonly name?: string | undefined;
  /** In bytes, inclusive. */
  readonly minSize?: number | undefined;
  /** In bytes, inclusive. */
  readonly maxSize?: number | undefined;
  /** Modified at or after this time. A move is a modification, and a new replica count is not. */
  readonly changedSince?: Date | undefined;
  /** Last modified before this time. */
  readonly changedBefore?: Date | undefined;
  /** The requested replica count. */
  readonly replicas?: number | undefined;
  /** How many replicas are readable now. The copy on the backup is not counted. */
  readonly presentReplicas?: number | undefined;
  /** Whether fewer replicas are readable than requested. */
  readonly lacksReplicas?: boolean | undefined;
  /** The file is in one of these states. */
  readonly state?: readonly FileRecordJson["state"][] | undefined;
}

/** Converts the conditions to query parameters, and passes the other options on. */
export function filterQuery({ changedSince, changedBefore, state, ...others }: FileFilter): Query {
  return {
    ...others,
    changedSince: changedSince?.toISOString(),
    changedBefore: changedBefore?.toISOString(),
    state: state?.join(","),
  };
}
