/**
 * The token with which members find each other after all their addresses have changed. It has the form of an invitation
 * that expired at time 0, so it admits nobody. A server's directory is enough to make one, even without a majority.
 */

import { randomBytes, randomUUID } from "node:crypto";
import type { ClusterId } from "../../base/ids.ts";
import { formatToken, InvitationKeys, type InvitationToken, invitationIdBytes } from "../../peers/invitations/token.ts";
import type { LocalServer } from "../directory/server-directory.ts";
import { refusal } from "../refusal.ts";

export function isMovedToken({ expiresAtMs }: InvitationToken): boolean {
  return expiresAtMs === 0;
}

/** @throws {DepositoError} `config-invalid` */
export function movedToken({ layout, lastStart, secrets }: LocalServer, environment: NodeJS.ProcessEnv): string {
  const [secret, adminToken] = ["DEPOSITO_SECRET", "DEPOSITO_ADMIN_TOKEN"].map((name) => {
    const value = environment[name] || secrets[name];
    if (!value) throw refusal(`the server on ${layout.root} got ${name} from its environment: set it here too`);
    return value;
  }) as [string, string];
  if (lastStart.peer === undefined) throw refusal(`start the server on ${layout.root} at its new address first`);
  // The key shows for which cluster the token is, so the id need not.
  const terms = {
    clusterId: randomUUID() as ClusterId,
    id: randomBytes(invitationIdBytes).toString("hex"),
    expiresAtMs: 0,
  };
  return formatToken({ ...new InvitationKeys({ secret, adminToken }).issue(terms), addresses: [lastStart.peer] });
}
