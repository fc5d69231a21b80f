/** Notices that a server which had TLS runs without it, as when the mount with its certificate is missing. */

import { dirname } from "node:path";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { systemClock } from "../base/clock.ts";
import { hasCode } from "../base/errors.ts";
import { findLastStart, type LastStart, type ServerLayout } from "./directory/server-directory.ts";

/** Long enough to outlast a service manager's restarts. It ends, because plain HTTP may be what the operator wants. */
const warnForMs = 7 * 86_400_000;

/** Adds `lostTls` to the record of this start, from that of the previous one. */
export function withLostTls(
  previous: LastStart | undefined,
  start: LastStart,
  nowMs = systemClock.wallMs(),
): LastStart {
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
