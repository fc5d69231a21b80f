/** Keeps a move, a copy or a revert from replacing what may be the last readable copy of a file whose key is missing. */

import type { FileRecord, Outcome } from "../../catalog/model/types.ts";
import { lacksKey } from "../../maintenance/health/file-state.ts";
import type { ServiceOptions } from "../options.ts";
import { currentCondition } from "./file-health.ts";

/** The catalog cannot repeat this check, because only gossip tells which keys the nodes have. */
export function refuseUndecryptableSource(
  options: ServiceOptions,
  source: FileRecord | undefined,
  replaced: FileRecord | undefined,
): Outcome | undefined {
  if (source === undefined || replaced === undefined) return undefined;
  const isUndecryptable = (file: FileRecord) =>
    file.blob.seal !== undefined && lacksKey(currentCondition(options, file));
  if (!isUndecryptable(source) || isUndecryptable(replaced)) return undefined;
  return {
    type: "refused",
    code: "precondition-failed",
    detail:
      "no running node can decrypt the source, so it does not replace the current file; to see which key it needs, run: deposito encryption status",
  };
}
