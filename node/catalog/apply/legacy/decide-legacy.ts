/**
 * Dispatches file and folder commands to the rules of cluster levels 1 to 3, which a cluster uses until its level is
 * raised to 4. These rules are frozen: `test/catalog/released-log.test.ts` checks them against logs recorded from the
 * releases.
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

/** Returns undefined for a command that is decided the same way at every level. */
export function decideLegacy(draft: Draft, index: LogIndex, command: Command): Outcome | undefined {
  if (command.type === "deposit") return decideLegacyDeposit(draft, index, command);
  if (command.type === "edit") return decideLegacyEdit(draft, index, command);
  if (command.type === "remove") return decideLegacyRemove(draft, command);
  if (command.type === "set-rules") return decideSetRules(draft, command);
  if (command.type === "replace-rules") return decideReplaceRules(draft, command);
  if (command.type === "set-publication") return decideSetPublication(draft, command);
  return undefined;
}
