/** The options with which the node of `deposito server` finds out that its machine has come back changed. */

import { readUsedInvitations } from "../catalog/tables/invitations.ts";
import { readMeta } from "../catalog/tables/meta.ts";
import { parseToken } from "../peers/invitations/token.ts";
import type { NodeOptions } from "../startup/node-context.ts";
import { unusedInvitationRefusal } from "./changed-machine.ts";
import { updateFacts } from "./directory/write-directory.ts";
import { isMovedToken } from "./join/moved-token.ts";
import type { OpenServer } from "./open-server.ts";

/** After this long, a store has its own users, and an old machine that is switched on again must not stop it. */
const newlyFoundedMs = 7 * 86_400_000;

export function nodeChecks(
  { settings, directory, lastStart }: OpenServer,
  nowMs: number,
): Pick<NodeOptions, "formerAddress" | "contacts" | "newlyFounded" | "checkCatalog"> {
  const token = parseToken(settings.join?.trim() ?? "");
  const { foundedAtMs, refusedInvitation } = directory.facts;
  const isNew = foundedAtMs !== undefined && nowMs - foundedAtMs < newlyFoundedMs;
  return {
    formerAddress: lastStart.formerPeer,
    contacts: token && isMovedToken(token) ? token.addresses : undefined,
    newlyFounded: isNew ? { rootSecret: settings.rootKey?.secret } : undefined,
    checkCatalog: async (catalog) => {
      if (token === undefined || token.clusterId !== readMeta(catalog).clusterId) return;
      // A token that was used or has expired may stay in a unit file.
      const isUsed = readUsedInvitations(catalog).used.some(({ invitation }) => invitation === token.id);
      if (token.id !== refusedInvitation && (isUsed || token.expiresAtMs <= nowMs)) return;
      await updateFacts(directory.layout.root, (facts) => ({ ...facts, refusedInvitation: token.id }));
      throw unusedInvitationRefusal(directory, settings);
    },
  };
}
