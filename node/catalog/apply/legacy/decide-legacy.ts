/**
 * The rules for files and folders of levels 1 to 3. They are frozen: `test/catalog/released-log.test.ts` holds them to recorded
 * logs. A cluster is decided by them until its level is raised.
 */
import type { LogIndex } from "../../../base/ids.ts";
import type { Command } from "../../commands/command-types.ts";
import type { Outcome } from "../../model/types.ts";
import type { Draft } from "../../tables/draft.ts";
import { decideLegacyDeposit } from "./decide-deposit.ts";
import { decideLegacyEdit } from "./decide-edit.ts";
import { decideSetPublication } from "./decide-publications.ts";
import { decideLegacyRemove } from "./decide-remove.ts";
import { decideReplaceRules, decideSetRules } from "./decide-rules.ts";

/** Undefined: the command is decided alike at every level. */
export function decideLegacy(draft: Draft, index: LogIndex, command: Command): Outcome | undefined {
  if (command.type === "deposit") return decideLegacyDeposit(draft, index, command);
  if (command.type === "edit") return decideLegacyEdit(draft, index, command);
  if (command.type === "remove") return decideLegacyRemove(draft, command);
  if (command.type === "set-rules") return decideSetRules(draft, command);
  if (command.type === "replace-rules") return decideReplaceRules(draft, command);
  if (command.type === "set-publication") return decideSetPublication(draft, command);
  return undefined;
}
