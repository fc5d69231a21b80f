/** The refusal for a key that has some right to a name, but not the one that its request needs. */

import { DepositoError } from "../../base/errors.ts";
import type { Action } from "../../catalog/model/rights.ts";

const verbs: Readonly<Record<Action, string>> = {
  list: "list",
  get: "read",
  add: "deposit",
  put: "change",
  delete: "delete",
  lock: "change the lock of",
  bucket: "change the bucket",
  configure: "configure",
};

/** `name` may also be a prefix. */
export function missingRight(action: Action, name: string): DepositoError {
  const advice = `ask the owner for the right "${action}" there`;
  return new DepositoError("forbidden", `this key may not ${verbs[action]} ${name || "all files"}: ${advice}`);
}
