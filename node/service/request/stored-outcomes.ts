import type { LogIndex } from "../../base/ids.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { readBatchResponse } from "../../catalog/journal/batch-responses.ts";
import type { CatalogView, Outcome } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";

/** The outcomes of a batch that was decided at `index`, out of the answers that were kept; undefined for what was refused. */
export function storedOutcomes(
  catalog: CatalogView,
  index: LogIndex,
  commands: readonly FileCommand[],
): readonly (Outcome | undefined)[] {
  const responses = readBatchResponse(catalog, index);
  return commands.map((command) => {
    const effect = responses?.get(command.name);
    if (effect === undefined) return undefined;
    if (command.type === "remove" || command.type === "remove-entry") return { type: "done" };
    const name = command.type === "edit" ? (command.newName ?? command.name) : command.name;
    const record = readFile(catalog, command.clientId, name);
    const isSame = command.type !== "deposit" || record?.blob.sha256 === command.sha256;
    if (record === undefined || !isSame) {
      const detail = "this request has changed the file, and another one has since";
      return { type: "refused", code: "precondition-failed", detail };
    }
    if (effect === "edited" || effect === "done") return { type: "edited", record };
    return { type: "deposited", how: effect, record };
  });
}
