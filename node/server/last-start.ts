/**
 * Makes the record that each start of `deposito server` leaves in `last-start.json`. Commands on the same machine find
 * the server's ports there. The next start compares itself with the record, and so notices two changes:
 *
 *   formerPeer   The server has another address, so its directory was moved or copied. `startup/find-original.ts` then
 *                checks whether the original still runs at the former address.
 *   lostTls      The server had TLS and now has none, as when the mount with its certificate is missing.
 */

import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { systemClock } from "../base/clock.ts";
import { hasCode } from "../base/errors.ts";
import { advertisedAddress, localAddress } from "../config/port-settings.ts";
import { findLastStart, type LastStart, type ServerLayout } from "./directory/server-directory.ts";
import type { MachineNetwork } from "./machine-network.ts";
import type { ServerConfig } from "./server-config.ts";

/** The addresses and the certificate of this start. */
export function lastStartOf({ config, self }: ServerConfig, { ownHost }: MachineNetwork): LastStart {
  const [api, s3, peer] = [localAddress(self.api), localAddress(self.s3), advertisedAddress(self.peer)];
  return { api, s3, peer, ownHost, certificate: config.tls?.certificate };
}

/** The record to store: `start`, with what has changed since the `previous` start. */
export function recordOfStart(
  previous: LastStart | undefined,
  start: LastStart,
  nowMs = systemClock.wallMs(),
): LastStart {
  return { ...withLostTls(previous, start, nowMs), formerPeer: formerPeerOf(previous, start) };
}

function formerPeerOf(previous: LastStart | undefined, start: LastStart): LastStart["formerPeer"] {
  if (previous === undefined) return undefined;
  // A start that becomes ready clears the field. If it is still set, no start has finished the search for the original.
  if (previous.formerPeer !== undefined) return previous.formerPeer;
  const isSamePlace = isDeepStrictEqual([previous.peer, previous.ownHost], [start.peer, start.ownHost]);
  return isSamePlace ? undefined : (previous.peer ?? start.peer);
}

/** Long enough to outlast a service manager's restarts. It ends, because plain HTTP may be what the operator wants. */
const warnForMs = 7 * 86_400_000;

/** Sets `lostTls` at the first start without a certificate, and carries it over until `warnForMs` has passed. */
function withLostTls(previous: LastStart | undefined, start: LastStart, nowMs: number): LastStart {
  if (start.certificate !== undefined) return start;
  const { certificate, lostTls: earlier } = previous ?? {};
  const lostTls = certificate === undefined ? earlier : { certificate, atMs: nowMs };
  return lostTls !== undefined && nowMs < lostTls.atMs + warnForMs ? { ...start, lostTls } : start;
}

export function lostTlsWarnings({ lostTls }: LastStart): readonly string[] {
  if (lostTls === undefined) return [];
  return [
    "this server had TLS and now serves plain HTTP, so passwords and files travel unencrypted: " +
      `restart it with --certs-dir ${shellQuote(dirname(lostTls.certificate))}. ` +
      "If you want plain HTTP, do nothing: this warning ends a week after the change",
  ];
}

/** A damaged record must not prevent the start that replaces it. */
export function previousStart(layout: ServerLayout): LastStart | undefined {
  try {
    return findLastStart(layout);
  } catch (error) {
    if (hasCode(error, "config-invalid")) return undefined;
    throw error;
  }
}
