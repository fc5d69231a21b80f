/**
 * The protocol with which a machine redeems an invitation. It runs on the peer port, always over TLS with the
 * invitation's key, so each side knows that the other has that key.
 *
 *   joiner                                                member
 *     │  request: joiner id, peer address, level, TLS  ────►  refused if the invitation is used or expired
 *     │  ◄────  a second connection, to that peer address     refused if it fails
 *     │  ◄────  welcome: node id, secrets, settings           unless the request is a dry run
 */

import type { Socket } from "node:net";
import { z } from "zod";
import { formatAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import { asExpectedError, DepositoError } from "../../base/errors.ts";
import type { Address } from "../../catalog/model/types.ts";
import { unreachableError } from "../transport/handshake.ts";
import { type Refusal, refusalOf, refusalSchema } from "../transport/refusal.ts";
import { connect, createGuestServer, encode, type GuestServer, receive } from "./guest-messages.ts";
import { callbackKeyOf, type Invitation, presharedKeyOf } from "./token.ts";

const address = z.object({ host: z.string().min(1).max(255), port: z.int().min(1).max(65_535) });
const requestSchema = z.object({
  /** A random id that the machine keeps until it has joined, so that it alone can repeat the request. */
  joiner: z.string().regex(/^[0-9a-f]{32}$/),
  peer: address,
  /** The highest cluster level that the machine supports. */
  level: z.int(),
  /** Whether the machine serves its clients with TLS. */
  isSecure: z.boolean(),
  isDryRun: z.boolean(),
});
const welcomeSchema = z.object({
  nodeId: z.string(),
  cluster: z.string(),
  /** The name for the machine, unless its operator has chosen one. */
  machine: z.string().optional(),
  members: z.array(z.object({ id: z.string(), peer: address })).min(1),
  /** By the names of their environment variables. */
  secrets: z.record(z.string(), z.string()),
  /** Settings of a configuration file that should be equal on all nodes. */
  settings: z.record(z.string(), z.unknown()),
});
const responseSchema = z.object({ refused: refusalSchema.optional(), welcome: welcomeSchema.optional() });

export type RedeemRequest = z.output<typeof requestSchema>;
export type Welcome = z.output<typeof welcomeSchema>;
/** A dry run that would succeed has neither field. */
export type RedeemResponse = { readonly refused?: Refusal | undefined; readonly welcome?: Welcome | undefined };

/** Returns undefined for a dry run. @throws {DepositoError} which is sent to the joiner as a refusal */
export type Redeem = (invitation: Invitation, request: RedeemRequest) => Promise<Welcome | undefined>;

/** Leaves a member the time to call back and to wait for a leader. */
const responseMs = 60_000;

/** The member's side: answers the one request on a socket that was opened with the invitation's key. */
export async function serveRedemption(
  socket: Socket,
  invitation: Invitation,
  { clock, redeem }: { readonly clock: Clock; readonly redeem: Redeem },
): Promise<void> {
  socket.on("error", () => undefined);
  socket.once(
    "close",
    clock.after(responseMs, () => socket.destroy()),
  );
  const request = requestSchema.safeParse(await receive(socket).catch(() => undefined)).data;
  let response: RedeemResponse;
  try {
    if (request === undefined) throw new DepositoError("invalid-body", "the request to join is malformed");
    response = { welcome: await redeem(invitation, request) };
  } catch (error) {
    response = { refused: refusalOf(asExpectedError(error)) };
  }
  socket.end(encode(response), () => socket.destroy());
}

/**
 * The joiner's side: sends the request to the member at `member`.
 * @throws {DepositoError} `not-a-member` if the other side does not have the invitation's key; `peer-unreachable`, after
 * which the request may or may not have taken effect.
 */
export async function requestRedemption(
  member: Address,
  invitation: Invitation,
  request: RedeemRequest,
  clock: Clock,
): Promise<RedeemResponse> {
  const socket = await connect(member, presharedKeyOf(invitation), clock);
  const cancel = clock.after(responseMs, () => socket.destroy(new Error("no response in time")));
  try {
    socket.write(encode(request));
    return responseSchema.parse(await receive(socket));
  } catch (error) {
    throw unreachableError(formatAddress(member), error);
  } finally {
    cancel();
    socket.destroy();
  }
}

/** Checks that the joiner, and nothing else, listens at its peer address. @throws as `requestRedemption` */
export async function callBack(invitation: Invitation, { joiner, peer }: RedeemRequest, clock: Clock): Promise<void> {
  (await connect(peer, callbackKeyOf(invitation, joiner), clock)).destroy();
}

/** The server that answers `callBack` until the joiner's node takes over the port. The caller starts listening. */
export function createCallbackServer(invitation: Invitation, joiner: string): GuestServer {
  const { identity, psk } = callbackKeyOf(invitation, joiner);
  const guest = { psk, serve: async (socket: Socket) => void socket.on("error", () => undefined).end() };
  return createGuestServer((offered) => (offered === identity ? guest : undefined));
}
