/**
 * TLS 1.3 for connections between nodes. Both ends authenticate with a pre-shared key derived from the cluster secret
 * (RFC 8446 §2.2), so nodes need no certificates.
 */

import { hkdfSync } from "node:crypto";
import { connect as connectPlainly, type Socket } from "node:net";
import {
  connect as connectEncrypted,
  createServer as createEncryptedServer,
  createSecureContext,
  type SecureContextOptions,
} from "node:tls";
import { isLoopback } from "../../base/addresses.ts";
import type { Clock } from "../../base/clock.ts";
import type { Address } from "../../catalog/model/types.ts";
import { singleFlightLookup as lookup } from "./host-lookup.ts";

/**
 * Which connections between nodes are encrypted.
 *
 *              dials with TLS        accepts plaintext
 *   auto       except on loopback    yes
 *   on         always                yes
 *   required   always                no
 *   off        never                 yes
 */
export const encryptionModes = ["auto", "on", "required", "off"] as const;
export type PeerEncryption = (typeof encryptionModes)[number];

/** The secrets for proofs of membership and for encryption. */
export interface ClusterSecrets {
  readonly secret: string;
  /** Accepted from peers but never used for this node's own proofs, so that the secret can be rotated node by node. */
  readonly otherSecret?: string | undefined;
  /** Defaults to `auto`. */
  readonly peerEncryption?: PeerEncryption | undefined;
}

/**
 * Opens and accepts TLS connections. Each connection uses fresh session keys, so recorded traffic cannot be decrypted
 * even if the secret leaks later.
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
    return connectWithKey({ host, port }, this.#localKey);
  }

  /**
   * Returns a function that runs the server side of TLS on a socket. It calls `onSocket` if the other side proves
   * within `timeoutMs` that it has the cluster's key, or one that `findGuest` returns for its identity.
   */
  createAcceptor<Guest extends { readonly psk: Buffer }>(
    onSocket: (socket: Socket, guest: Guest | undefined) => void,
    clock: Clock,
    timeoutMs: number,
    findGuest?: (identity: string) => Guest | undefined,
  ): (socket: Socket) => void {
    // Keyed by address, because TLS wraps the socket in another object. TLS's own timeout does not fire while single
    // bytes keep arriving.
    const deadlines = new Map<string, () => void>();
    const guests = new WeakMap<Socket, Guest | undefined>();
    // A client may offer several identities. TLS verifies the last one that it asks for.
    const pskCallback = (socket: Socket, identity: string) => {
      const guest = findGuest?.(identity);
      guests.set(socket, guest);
      return (guest ?? this.#acceptedKeys.find((key) => key.identity === identity))?.psk ?? null;
    };
    const server = createEncryptedServer({ ...tlsProtocol, pskCallback }, (socket) => {
      deadlines.get(connectionKeyOf(socket))?.();
      onSocket(socket, guests.get(socket));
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

/** Opens a TLS connection that fails if the other side does not have `key`. */
export function connectWithKey({ host, port }: Address, key: PresharedKey): Socket {
  return connectEncrypted({ host, port, lookup, secureContext, pskCallback: () => key, rejectUnauthorized: true });
}

/** Identifies a connection. A TLS socket has the same key as its underlying socket. */
export function connectionKeyOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}

/** The first byte of a TLS handshake record. No plaintext connection starts with it. */
export const firstEncryptedByte = 0x16;

/**
 * Whether TLS failed because the other end responded in plaintext, which means that it does not speak this protocol.
 */
export function isPlaintextPeerError(error: unknown): boolean {
  return isKeyMismatchError(error) && /wrong version number/.test(String(error));
}

/** Whether an encrypted connection failed because its two ends have different keys. */
export function isKeyMismatchError(error: unknown): boolean {
  return error instanceof Error && "code" in error && /^(ERR_SSL_|EPROTO$)/.test(String(error.code));
}

/** A TLS pre-shared key and the name under which it is offered. */
export interface PresharedKey {
  readonly identity: string;
  readonly psk: Buffer;
}

function presharedKey(secret: string): PresharedKey {
  const derive = (label: string, bytes: number) =>
    Buffer.from(hkdfSync("sha256", secret, "deposito-peer/1", label, bytes));
  return { identity: derive("tls identity", 16).toString("hex"), psk: derive("tls key", 32) };
}

/** No certificate is trusted; only the pre-shared key authenticates. */
export const tlsProtocol: SecureContextOptions = { minVersion: "TLSv1.3", ciphers: "TLS_AES_128_GCM_SHA256", ca: [] };
const secureContext = createSecureContext(tlsProtocol);
