/**
 * Decides the commands that change folder rules (default replica count, expiry, version retention) at cluster levels 1
 * to 3. This logic is frozen (see `decide-legacy.ts`); `../decide-folders.ts` has the current one.
 */

import type { Command } from "../../commands/command-types.ts";
import { refuse } from "../../model/preconditions.ts";
import type { Outcome } from "../../model/types.ts";
import { refuseByCount } from "../../placement/replica-count.ts";
import type { Draft } from "../../tables/draft.ts";
import { readClient, readMembers } from "../../tables/read-rows.ts";
import { patchRules, readRules, rulesDigest } from "../../tables/rules.ts";
import { refuseByClient } from "../decide-client.ts";

/** Changes the rules of one folder. The leader later proposes the resulting changes to existing files. */
export function decideSetRules(draft: Draft, command: Extract<Command, { type: "set-rules" }>): Outcome {
  const { clientId, folder, provenBy: _, storesResponse: __, type: ___, ...change } = command;
  const client = readClient(draft, clientId);
  const members = readMembers(draft);
  const refusal =
    refuseByClient(client, command) ??
    refuseByCount(change.replicas ?? undefined, members) ??
    refuseByCount(change.later?.replicas, members);
  if (client === undefined || refusal !== undefined) return refusal ?? { type: "done" };
  draft.putRules(client, patchRules(readRules(draft, client), folder, change));
  return { type: "done" };
}

/** Replaces the rules of all the client's folders atomically. */
export function decideReplaceRules(draft: Draft, command: Extract<Command, { type: "replace-rules" }>): Outcome {
  const client = readClient(draft, command.clientId);
  const refusal = refuseByClient(client, command);
  if (client === undefined || refusal !== undefined) return refusal ?? { type: "done" };
  if (rulesDigest(readRules(draft, client)) !== command.seen)
    return refuse("precondition-failed", "the rules were changed meanwhile: look at them again");
  draft.putRules(client, command.rules);
  return { type: "done" };
}
