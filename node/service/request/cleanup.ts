/**
 * What the cleanups of earlier versions and of unfinished uploads share. A dry run and a real run take the same path,
 * and both leave alone whatever has changed after `asOf`. So a run with the `asOf` of a dry run deletes nothing that the
 * dry run did not count.
 */

import { DepositoError } from "../../base/errors.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import type { S3Action } from "../policy/actions.ts";
import { type Grant, isListable } from "./grant.ts";
import { refusalOf } from "./permissions.ts";

/** A point in the log, with its time for the locks that end by themselves. */
export interface Moment {
  readonly index: number;
  readonly at: WallMs;
}

export interface CleanupScope {
  readonly prefix: string;
  readonly skipsSubfolders: boolean;
  readonly asOf: Moment;
  readonly isDryRun: boolean;
}

/** The result of one step. */
export interface CleanupResult<Cursor> {
  readonly count: number;
  readonly bytes: number;
  /** Kept because they are locked, or were at `asOf`. */
  readonly locked: number;
  /** Kept because they came or changed after `asOf`. */
  readonly newer: number;
  readonly next: Cursor | undefined;
}

/**
 * A cleanup is never narrowed to the caller's folders, because rights gained after the dry run would then widen it.
 * @throws {DepositoError} `invalid-name`, `forbidden`
 */
export function requireOnWhole(grant: Grant, right: Action, prefix: string, action: S3Action): void {
  if (!isListable(prefix)) throw new DepositoError("invalid-name", "no file's name can start with this prefix");
  const details = { action, isPrefix: true };
  if (!grant.may(right, prefix, details)) throw refusalOf(grant, right, prefix, undefined, details);
}
