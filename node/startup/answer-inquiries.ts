/** How a node that was started with a list of peers answers the other machines. It never answers that it is blank. */

import { asExpectedError } from "../base/errors.ts";
import type { Guest } from "../peers/invitations/guest-messages.ts";
import { answerInquiries, type InquiryAnswer } from "../peers/invitations/inquiry.ts";
import type { ListSecret, NodeContext } from "./node-context.ts";

/** The machine redeems it at once. */
const invitationMs = 120_000;

/** Only an operator knows whether that store's disks will return. */
const newcomerReason =
  "it is joining a store, and has received nothing from it yet. If that store's disks are gone for good, stop that " +
  "machine and run deposito reset DIR on it";

const protectedReason =
  "its backup is protected, so the root key admits no machine: set DEPOSITO_JOIN_SECRET to the same random value " +
  "on all machines, and restart them one at a time";

export function findInquirer({ list, late, environment }: NodeContext): (identity: string) => Guest | undefined {
  if (list === undefined) return () => undefined;
  return answerInquiries(
    list.secret.text,
    () =>
      answer(list.secret, late).catch((error: unknown) => ({ type: "wait", reason: asExpectedError(error).message })),
    { clock: environment.clock, greet: (caller) => late.greet?.(caller) },
  );
}

async function answer({ rootKey }: ListSecret, { inviter, isNewcomer }: NodeContext["late"]): Promise<InquiryAnswer> {
  if (inviter === undefined)
    return { type: "wait", reason: isNewcomer ? newcomerReason : "it has a store, and is starting" };
  const { alert } = inviter.meetings;
  if (alert !== undefined) return { type: "wait", reason: alert.message };
  // A replaced password must admit nobody, even through a machine that has not been restarted since.
  if (rootKey !== undefined && (await inviter.service.signer(rootKey.id))?.secret !== rootKey.secret)
    return { type: "wait", reason: "its root key and this machine's are not the cluster's present one" };
  // A member gets the cluster's secret, which leads round the protection.
  if (rootKey !== undefined && (await inviter.service.remotes.list()).some(({ record }) => record.protection))
    return { type: "wait", reason: protectedReason };
  return { type: "invitation", token: (await inviter.invitations.issue(invitationMs)).token };
}
