/**
 * Dispatches file and folder commands to the rules of cluster levels 1 to 3, which a cluster uses until its level is
 * raised to 4. These rules are frozen: `test/catalog/released-log.test.ts` checks them against logs recorded from the
 * releases.
 */

import type { LogIndex } from "../../../base/ids.ts";
import type { Command, CommandOf } from "../../commands/command-types.ts";
import {
  refuseLegacyChangedRules,
  refuseLegacyPublicNameInUse,
  refuseTakenPublicName,
} from "../../model/stored-refusals.ts";
import type { Outcome } from "../../model/types.ts";
import { refuseByCount } from "../../placement/replica-count.ts";
import type { Draft } from "../../tables/draft.ts";
import { patchPublications, readPublications, readPublicNameOwner } from "../../tables/publications.ts";
import { readClient, readMembers } from "../../tables/read-rows.ts";
import { asRowPatch, patchRules, readRules, rulesDigest } from "../../tables/rules.ts";
import { refuseByClient } from "../access/decide-client.ts";
import { decideLegacyDeposit } from "./decide-deposit.ts";
import { decideLegacyEdit } from "./decide-edit.ts";
import { decideLegacyRemove } from "./decide-remove.ts";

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

/** Changes a folder's publication. A public name belongs to the first client that requests it. */
function decideSetPublication(draft: Draft, command: CommandOf<"set-publication">): Outcome {
  const { clientId, folder, provenBy: _, storesResponse: __, type: ___, ...change } = command;
  const refusal = refuseByClient(readClient(draft, clientId), command);
  if (refusal !== undefined) return refusal;
  const { name } = change;
  const before = readPublications(draft, clientId);
  const owner = typeof name === "string" ? readPublicNameOwner(draft, name) : undefined;
  if (owner !== undefined && owner !== clientId) return refuseTakenPublicName(String(name));
  const other = before.find((publication) => publication.name === name && publication.folder !== folder);
  if (other !== undefined) return refuseLegacyPublicNameInUse(String(name), other.folder);
  draft.putPublications(clientId, patchPublications(before, folder, change));
  return { type: "done" };
}

/** Changes the rules of one folder. The leader later proposes the resulting changes to existing files. */
function decideSetRules(draft: Draft, command: CommandOf<"set-rules">): Outcome {
  const { clientId, folder, provenBy: _, storesResponse: __, type: ___, ...change } = command;
  const client = readClient(draft, clientId);
  const members = readMembers(draft);
  const refusal =
    refuseByClient(client, command) ??
    refuseByCount(change.replicas ?? undefined, members) ??
    refuseByCount(change.later?.replicas, members);
  if (client === undefined || refusal !== undefined) return refusal ?? { type: "done" };
  draft.putRules(client, patchRules(readRules(draft, client), folder, asRowPatch(change)));
  return { type: "done" };
}

/** Replaces the rules of all the client's folders atomically. */
function decideReplaceRules(draft: Draft, command: CommandOf<"replace-rules">): Outcome {
  const client = readClient(draft, command.clientId);
  const refusal = refuseByClient(client, command);
  if (client === undefined || refusal !== undefined) return refusal ?? { type: "done" };
  if (rulesDigest(readRules(draft, client)) !== command.seen) return refuseLegacyChangedRules();
  draft.putRules(client, command.rules);
  return { type: "done" };
}
