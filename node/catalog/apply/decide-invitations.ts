/** Decides the use of an invitation: the first joiner gets it, together with a node id that was never handed out. */

import { parseNodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { refuse } from "../model/preconditions.ts";
import type { CatalogView, Outcome, WallMs } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { encodeUsedInvitations, type InvitationUse, readUsedInvitations } from "../tables/invitations.ts";
import { invitationsKey } from "../tables/keys.ts";

type TimedUse = InvitationUse & { readonly at: WallMs };

/** Repeating a use changes nothing. Each new use drops the entries that have expired. */
export function decideUseInvitation(draft: Draft, use: TimedUse): Outcome {
  const refusal = refuseInvitation(draft, use);
  if (refusal !== undefined) return refusal;
  const { invitation, expiresAt, joiner, at } = use;
  const before = readUsedInvitations(draft);
  if (before.used.some((each) => each.invitation === invitation)) return { type: "done" };
  const numbers = draft.cluster.members.map(({ id }) => Number(/^n(\d{1,9})(?:-|$)/.exec(id)?.[1] ?? 0));
  const lastNumber = Math.max(before.lastNumber, numbers.length, ...numbers) + 1;
  const node = parseNodeId(`n${lastNumber}`);
  invariant(node !== undefined, () => `no node id from ${lastNumber}`);
  const expiries = before.used.map((each) => each.expiresAt).filter((expiry) => expiry <= at);
  const droppedThrough = Math.max(before.droppedThrough, ...expiries);
  const used = [...before.used.filter((each) => each.expiresAt > at), { invitation, expiresAt, joiner, node }];
  draft.write(invitationsKey, encodeUsedInvitations({ droppedThrough, lastNumber, used }));
  return { type: "done" };
}

/** The refusal of an invitation that another joiner has used, or that has expired. */
export function refuseInvitation(view: CatalogView, use: TimedUse): Outcome | undefined {
  const { used, droppedThrough } = readUsedInvitations(view);
  const earlier = used.find(({ invitation }) => invitation === use.invitation);
  if (earlier !== undefined && earlier.joiner !== use.joiner)
    return refuse("forbidden", `this invitation has already been used, by node ${earlier.node}: ${advice}`);
  // A proposer's clock may be behind the one by which this invitation's entry was dropped.
  if (use.expiresAt > Math.max(use.at, droppedThrough)) return undefined;
  return refuse("forbidden", `this invitation has expired: ${advice}`);
}

const advice = "run deposito invite on the cluster for a new one";
