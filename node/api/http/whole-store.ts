/** Guards the requests that destroy or replace files under a prefix against an unset variable in a script. */

import { DepositoError } from "../../base/errors.ts";

/** @throws {DepositoError} `invalid-body` unless `all` is set exactly if `prefix` is empty */
export function requireNamedScope({
  prefix,
  all = false,
}: {
  readonly prefix: string;
  readonly all?: boolean | undefined;
}): void {
  if (prefix === "" && !all)
    throw new DepositoError("invalid-body", 'prefix: is empty. Name a folder, or add "all": true to select all files');
  if (prefix !== "" && all) throw new DepositoError("invalid-body", "all: needs an empty prefix");
}
