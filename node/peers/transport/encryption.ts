import { hkdfSync } from "node:crypto";
import { connect as connectPlainly, type Socket } from "node:net";
import {
  connect as connectEncrypted,
  createServer as createEncryptedServer,
  createSecureContext,
  type SecureContextOptions,
} from "node:tls";
import type { Clock } from "../../base/clock.ts";
import type { Address } from "../../catalog/model/types.ts";
import { singleFlightLookup as lookup } from "./host-lookup.ts";

/**
 * Which connections between nodes are encrypted.
 *
 *              dials encrypted     takes others
 *   auto       but for loopback    yes
 *   on         always              yes
 *   required   always              no
 *   off        never               yes
 */
export const encryptionModes = ["auto", "on", "required", "off"] as const;
export type PeerEncryption = (typeof encryptionModes)[number];

/** The secrets for proofs of membership and for encryption. */
export interface ClusterSecrets {
  readonly secret: string;
  /** Accepted from peers, and not used for own proofs, so that the secret can be changed node by node. */
  readonly otherSecret?: string | undefined;
  /** Left out: `auto`. */
  readonly peerEncryption?: PeerEncryption | undefined;
}

/**
 * TLS 1.3 between nodes, authenticated by a key that both derive from the cluster's secret instead of by certificates (RFC 8446
 * §2.2). Each connection encrypts with fresh keys, so a recorded one cannot be read by learning the secret later.
 */
export class Encryption {
  readonly mode: PeerEncryption;
  readonly #localKey: PresharedKey;
  readonly #acceptedKeys: readonly PresharedKey[];

  constructor({ secret, otherSecret, peerEncryption = "auto" }: ClusterSecrets) {
    this.mode = peerEncryption;
    this.#localKey = presharedKey(secret);
    this.#acceptedKeys = otherSecret === undefined ? [this.#localKey] : [this.#localKey, presharedKey(otherSecret)];
  }

  /** Opens a connection; an encrypted one fails if the other side does not have the key. */
  connect({ host, port }: Address): Socket {
    if (this.mode === "off" || (this.mode === "auto" && isLoopback(host)))
      return connectPlainly({ host, port, lookup });
    const pskCallback = () => this.#localKey;
    return connectEncrypted({ host, port, lookup, secureContext, pskCallback, rejectUnauthorized: true });
  }

  /** Accepts encrypted connections, and passes on those whose other side proves within `timeoutMs` that it has the key. */
  createAcceptor(onSocket: (socket: Socket) => void, clock: Clock, timeoutMs: number): (socket: Socket) => void {
    // By origin, because the encrypted connection has another socket. TLS has no time limit while single bytes arrive.
    const deadlines = new Map<string, () => void>();
    const pskCallback = (_socket: Socket, identity: string) =>
      this.#acceptedKeys.find((key) => key.identity === identity)?.psk ?? null;
    const server = createEncryptedServer({ ...protocol, pskCallback }, (socket) => {
      deadlines.get(connectionKeyOf(socket))?.();
      onSocket(socket);
    });
    return (socket) => {
      const connectionKey = connectionKeyOf(socket);
      const cancel = clock.after(timeoutMs, () => socket.destroy());
      const clearDeadline = () => {
        cancel();
        if (deadlines.get(connectionKey) === clearDeadline) deadlines.delete(connectionKey);
      };
      deadlines.set(connectionKey, clearDeadline);
      socket.on("close", clearDeadline);
      server.emit("connection", socket);
    };
  }
}

/** Identifies a connection, the same for an encrypted one and the socket below it. */
export function connectionKeyOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}

/** The first byte of an encrypted connection, that of a TLS handshake record. No plain connection begins with it. */
export const firstEncryptedByte = 0x16;

/**
 * Whether an encrypted connection failed because the other end answered in plain text, so it is no node of this
 * protocol.
 */
export function isPlaintextPeerError(error: unknown): boolean {
  return isKeyMismatchError(error) && /wrong version number/.test(String(error));
}

/** Whether an encrypted connection failed because its two ends have different keys. */
export function isKeyMismatchError(error: unknown): boolean {
  return error instanceof Error && "code" in error && /^(ERR_SSL_|EPROTO$)/.test(String(error.code));
}

type PresharedKey = ReturnType<typeof presharedKey>;

function presharedKey(secret: string) {
  const derive = (label: string, bytes: number) =>
    Buffer.from(hkdfSync("sha256", secret, "deposito-peer/1", label, bytes));
  return { identity: derive("tls identity", 16).toString("hex"), psk: derive("tls key", 32) };
}

/** Whether only this machine is meant. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || /^(::ffff:)?127(\.\d+){1,3}$/.test(host);
}

/** No certificate is trusted: only the key counts. */
const protocol: SecureContextOptions = { minVersion: "TLSv1.3", ciphers: "TLS_AES_128_GCM_SHA256", ca: [] };
const secureContext = createSecureContext(protocol);
