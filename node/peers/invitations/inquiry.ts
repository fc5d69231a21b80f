/**
 * The inquiry with which a blank machine asks a listed peer whether a store exists. Both have the same list secret,
 * which may be as weak as a password.
 *
 *   blank machine                                      peer
 *     │  TLS with a public key               ────►
 *     │  ◄────  salt                                   random, and new with each process
 *     │  TLS with scrypt(secret, salt)       ────►
 *     │  ◄────  answer: blank, or a member's invitation
 *
 * A member asks in the same way, but sends an introduction and gets one back, so that both sides learn of a second store.
 *
 * In TLS the caller proves the key first. So a stranger who calls gets nothing that depends on the secret, and pays a
 * slow hash for each guess, which no table can spare it.
 */

import { randomBytes, scrypt } from "node:crypto";
import type { Socket } from "node:net";
import { promisify } from "node:util";
import { z } from "zod";
import { formatAddress } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { PresharedKey } from "../transport/encryption.ts";
import { unreachableError } from "../transport/handshake.ts";
import { connect, encode, type Guest, receive } from "./guest-messages.ts";

const saltSchema = z.object({ salt: z.string().regex(/^[0-9a-f]{32}$/) });
const answerSchema = z.discriminatedUnion("type", [
  /** `machine` is the sender's own entry in its `list`. */
  z.object({ type: z.literal("blank"), machine: z.string(), list: z.array(z.string()) }),
  z.object({ type: z.literal("invitation"), token: z.string() }),
  /** The sender belongs to a store, and cannot invite now. */
  z.object({ type: z.literal("wait"), reason: z.string() }),
]);
export type InquiryAnswer = z.output<typeof answerSchema>;

/** `machine` is the sender's own entry in its list. */
const memberSchema = z.object({
  type: z.literal("member"),
  machine: z.string().max(300),
  clusterId: z.string(),
  node: z.string(),
  incarnation: z.string(),
});
const introductionSchema = z.union([memberSchema, z.object({ type: z.literal("blank"), machine: z.string() })]);
export type MemberIntroduction = z.output<typeof memberSchema>;
export type Introduction = z.output<typeof introductionSchema>;

/** Answers members. Without an introduction of its own, as during a start, a machine hangs up. */
interface Greeter {
  readonly clock: Clock;
  readonly greet: (caller: MemberIntroduction) => Introduction | undefined;
}

const saltKey: PresharedKey = { identity: "inquiry-salt", psk: Buffer.alloc(32) };
const identity = "inquiry";
const introductionIdentity = "introduction";
const cost = { N: 2 ** 15, r: 8, p: 3, maxmem: 64 * 1024 * 1024 };
/** Leaves a member the time to wait for a leader. */
const answerMs = 15_000;

async function keyOf(secret: string, salt: string): Promise<PresharedKey> {
  const derive = promisify<string, string, number, typeof cost, Buffer>(scrypt);
  return { identity, psk: await derive(secret, `deposito-inquiry/1 ${salt}`, 32, cost) };
}

/** The answering side. Returns the lookup for `Encryption.createAcceptor`. It computes one hash, when first asked. */
export function answerInquiries(
  secret: string,
  answer: () => Promise<InquiryAnswer>,
  greeter?: Greeter,
): (identity: string) => Guest | undefined {
  const salt = randomBytes(16).toString("hex");
  let deriving: Promise<unknown> | undefined;
  let key: PresharedKey | undefined;
  const guest = ({ psk }: PresharedKey, message: () => Promise<object>): Guest => ({
    psk,
    serve: async (socket: Socket) => {
      socket.on("error", () => undefined).resume();
      socket.end(encode(await message()), () => socket.destroy());
    },
  });
  const saltGuest = guest(saltKey, async () => {
    deriving ??= keyOf(secret, salt).then((derived) => (key = derived));
    await deriving;
    return { salt };
  });
  return (offered) => {
    if (offered === saltKey.identity) return saltGuest;
    if (key === undefined) return undefined;
    if (offered === introductionIdentity)
      return greeter && { psk: key.psk, serve: (socket) => serveIntroduction(socket, greeter) };
    return offered === identity ? guest(key, answer) : undefined;
  };
}

async function serveIntroduction(socket: Socket, { clock, greet }: Greeter): Promise<void> {
  socket
    .on("error", () => undefined)
    .once(
      "close",
      clock.after(answerMs, () => socket.destroy()),
    );
  const caller = memberSchema.safeParse(await receive(socket).catch(() => undefined)).data;
  const own = caller && greet(caller);
  if (own === undefined) socket.destroy();
  else socket.end(encode(own), () => socket.destroy());
}

/** The asking side, for one peer. */
export class Inquiry {
  readonly #peer: Address;
  readonly #secret: string;
  readonly #clock: Clock;
  #known: { readonly salt: string; readonly key: PresharedKey } | undefined;

  constructor(peer: Address, secret: string, clock: Clock) {
    this.#peer = peer;
    this.#secret = secret;
    this.#clock = clock;
  }

  /** @throws {DepositoError} `not-a-member` if the peer has another secret, or no list; `peer-unreachable` */
  async ask(): Promise<InquiryAnswer> {
    return await this.#read(await this.#key(), answerSchema);
  }

  /** Unlike a handshake between members, it tells the peer no address to call. @throws like `ask` */
  async introduce(self: MemberIntroduction): Promise<Introduction> {
    return await this.#read({ ...(await this.#key()), identity: introductionIdentity }, introductionSchema, self);
  }

  async #key(): Promise<PresharedKey> {
    const { salt } = await this.#read(saltKey, saltSchema);
    if (this.#known?.salt !== salt) this.#known = { salt, key: await keyOf(this.#secret, salt) };
    return this.#known.key;
  }

  async #read<T>(key: PresharedKey, schema: z.ZodType<T>, request?: object): Promise<T> {
    const socket = await connect(this.#peer, key, this.#clock);
    const cancel = this.#clock.after(answerMs, () => socket.destroy(new Error("no answer in time")));
    try {
      if (request !== undefined) socket.write(encode(request));
      return schema.parse(await receive(socket));
    } catch (error) {
      throw unreachableError(formatAddress(this.#peer), error);
    } finally {
      cancel();
      socket.destroy();
    }
  }
}
