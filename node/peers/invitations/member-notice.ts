/**
 * The notice with which a node tells whoever refuses it at a member's address that the address is that member's, and
 * the reply. Both carry a `Standing`.
 *
 * The TLS key is derived from the cluster secret. A machine that has lost its disk has lost that secret too, but may still
 * have the root password in its environment. So there is a second key, derived from the root key's stored hash, whose
 * identity names that hash's salt.
 */

import { hkdfSync } from "node:crypto";
import type { Socket } from "node:net";
import { z } from "zod";
import type { Clock } from "../../base/clock.ts";
import { idSchema } from "../../base/id-schema.ts";
import { parseClientId, parseClusterId, parseIncarnation, parseNodeId } from "../../base/ids.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { AccessKey, KeyId } from "../../catalog/tables/access-keys.ts";
import type { PresharedKey } from "../transport/encryption.ts";
import { connect, encode, receive } from "./guest-messages.ts";

const count = z.int().min(0);
const store = z.object({ clusterId: idSchema(parseClusterId), changes: count });

const standingSchema = z.object({
  lineage: z.tuple([store], store).readonly(),
  applied: count,
  /** `starting`: this process has not served yet. `stalled`: it has, but reaches no leader now. */
  state: z.enum(["starting", "working", "stalled"]).catch("stalled"),
  /** Set while the store is new: one machine founded it lately on an empty directory, or it has not served since its restore. */
  origin: z.enum(["blank", "restored"]).optional().catch(undefined),
  /** The voters are on several machines, so the store survives the loss of one. */
  hasSpreadVoters: z.boolean(),
  /** The operator keeps the store, whichever other there is. */
  isSeparate: z.boolean(),
  /** The sender has found a second history of its own store. */
  hasRival: z.boolean(),
});

/** What a node says about its store, for `consensus/membership/succession.ts`. */
export type Standing = Readonly<z.output<typeof standingSchema>>;

const noticeSchema = z.object({
  cluster: z.string().max(255),
  /** The member that belongs at the receiver's address. */
  node: idSchema(parseNodeId),
  /** Whether the voters on other machines are a majority. */
  hasMajority: z.boolean(),
  incarnation: idSchema(parseIncarnation),
  standing: standingSchema,
  /** The sender has given the member up, and only asks what runs there. */
  isLost: z.boolean().optional(),
});

export type MemberNotice = z.output<typeof noticeSchema>;

const identityPrefix = "member-notice.";
const receiveMs = 5000;

export function noticeKeyOfSecret(secret: string): PresharedKey {
  const identity = `store-notice.${derive(secret, "tls identity").toString("hex", 0, 16)}`;
  return { identity, psk: derive(secret, "tls key") };
}

export function noticeKeyOfRoot({ keyId, secretHash }: Pick<AccessKey, "keyId" | "secretHash">): PresharedKey {
  return { identity: `${identityPrefix}${keyId}`, psk: derive(secretHash, "tls key") };
}

/** The id of the root key that a TLS identity names; undefined if it names none. */
export function keyIdOfNotice(identity: string): KeyId | undefined {
  return identity.startsWith(identityPrefix) ? parseClientId(identity.slice(identityPrefix.length)) : undefined;
}

function derive(secret: string, label: string): Buffer {
  return Buffer.from(hkdfSync("sha256", secret, "deposito-notice/1", label, 32));
}

/**
 * Returns the receiver's standing, or undefined if it sends none.
 * @throws {DepositoError} `not-a-member` if the receiver does not have the key, or not yet; `peer-unreachable`
 */
export async function sendNotice(
  to: Address,
  key: PresharedKey,
  notice: MemberNotice,
  clock: Clock,
): Promise<Standing | undefined> {
  const socket = await connect(to, key, clock);
  socket.write(encode(notice));
  const reply = await receiveInTime(socket, clock);
  socket.destroy();
  return standingSchema.safeParse(reply).data;
}

/** Resolves once the reply has left, so that both ends decide. Returns undefined if the caller sends no valid notice. */
export async function receiveNotice(socket: Socket, reply: Standing, clock: Clock): Promise<MemberNotice | undefined> {
  socket.on("error", () => undefined);
  const notice = noticeSchema.safeParse(await receiveInTime(socket, clock)).data;
  if (notice !== undefined) await new Promise((resolve) => socket.write(encode(reply), resolve));
  socket.destroy();
  return notice;
}

async function receiveInTime(socket: Socket, clock: Clock): Promise<unknown> {
  const cancel = clock.after(receiveMs, () => socket.destroy());
  return await receive(socket)
    .catch(() => undefined)
    .finally(cancel);
}
