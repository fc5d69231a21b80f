/**
 * The notice with which a cluster tells a stranger at a member's address that it stands in that member's place. A
 * machine that has lost its disk has lost the cluster's secret too, but may still have the root password in its
 * environment. So the TLS key is derived from the root key's stored hash, and its identity names that hash's salt.
 */

import { hkdfSync } from "node:crypto";
import type { Socket } from "node:net";
import { z } from "zod";
import type { Clock } from "../../base/clock.ts";
import { idSchema } from "../../base/id-schema.ts";
import { parseClientId, parseNodeId, type Sha256 } from "../../base/ids.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { AccessKey, KeyId } from "../../catalog/tables/access-keys.ts";
import { connect, encode, receive } from "./guest-messages.ts";

export const noticeSchema = z.object({
  cluster: z.string().max(255),
  /** The member that belongs at the receiver's address. */
  node: idSchema(parseNodeId),
  /** Whether the voters on other machines are a majority. */
  hasMajority: z.boolean(),
});

export type MemberNotice = z.output<typeof noticeSchema>;

const identityPrefix = "member-notice.";
const receiveMs = 5000;

/** The id of the root key that a TLS identity names; undefined if it is not that of a notice. */
export function keyIdOfNotice(identity: string): KeyId | undefined {
  return identity.startsWith(identityPrefix) ? parseClientId(identity.slice(identityPrefix.length)) : undefined;
}

export function noticeKeyOf(secretHash: Sha256): Buffer {
  return Buffer.from(hkdfSync("sha256", secretHash, "deposito-notice/1", "tls key", 32));
}

/** @throws {DepositoError} `not-a-member` if the receiver does not have the key, or not yet; `peer-unreachable` */
export async function sendNotice(
  to: Address,
  { keyId, secretHash }: Pick<AccessKey, "keyId" | "secretHash">,
  notice: MemberNotice,
  clock: Clock,
): Promise<void> {
  const socket = await connect(to, { identity: `${identityPrefix}${keyId}`, psk: noticeKeyOf(secretHash) }, clock);
  socket.end(encode(notice), () => socket.destroy());
}

/** Returns undefined if the caller sends no valid notice in time. */
export async function receiveNotice(socket: Socket, clock: Clock): Promise<MemberNotice | undefined> {
  socket.on("error", () => undefined);
  const cancel = clock.after(receiveMs, () => socket.destroy());
  const message = await receive(socket).catch(() => undefined);
  cancel();
  socket.destroy();
  return noticeSchema.safeParse(message).data;
}
