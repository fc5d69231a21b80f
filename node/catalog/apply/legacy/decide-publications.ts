/**
 * Decides the `set-publication` command, which controls public access to a folder, at cluster levels 1 to 3. These
 * rules are frozen (see `decide-legacy.ts`); `../decide-folders.ts` has the current ones.
 */

import type { Command } from "../../commands/command-types.ts";
import { refuse } from "../../model/preconditions.ts";
import type { Outcome } from "../../model/types.ts";
import type { Draft } from "../../tables/draft.ts";
import { patchPublications, readPublications, readPublicNameOwner } from "../../tables/publications.ts";
import { readClient } from "../../tables/read-rows.ts";
import { refuseByClient } from "../decide-client.ts";

/** Changes a folder's publication. A public name belongs to the first client that requests it. */
export function decideSetPublication(draft: Draft, command: Extract<Command, { type: "set-publication" }>): Outcome {
  const { clientId, folder, provenBy: _, storesResponse: __, type: ___, ...change } = command;
  const refusal = refuseByClient(readClient(draft, clientId), command);
  if (refusal !== undefined) return refusal;
  const { name } = change;
  const before = readPublications(draft, clientId);
  const owner = typeof name === "string" ? readPublicNameOwner(draft, name) : undefined;
  if (owner !== undefined && owner !== clientId)
    return refuse("precondition-failed", `the public name ${name} is taken`);
  const other = before.find((publication) => publication.name === name && publication.folder !== folder);
  if (other !== undefined) return refuse("precondition-failed", `the public name ${name} shows ${other.folder}`);
  draft.putPublications(clientId, patchPublications(before, folder, change));
  return { type: "done" };
}
