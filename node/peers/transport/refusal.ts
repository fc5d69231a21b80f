/**
 * Carries errors between nodes: converts a local error into a refusal for the wire, and a peer's refusal back into a
 * local error.
 */

import { z } from "zod";
import { DepositoError, type ErrorCode } from "../../base/errors.ts";

/** Why a node refuses a call. */
export interface Refusal {
  readonly code: string;
  readonly detail: string;
}

const maxDetailLength = 4_096;
const truncatedString = (length: number) => z.string().transform((text) => text.slice(0, length));

export const refusalSchema: z.ZodType<Refusal> = z.object({
  code: truncatedString(64),
  detail: truncatedString(maxDetailLength),
});

/** The refusal to send for `error`; undefined for an unexpected error, which belongs in this node's log. */
export function refusalOf(error: unknown): Refusal | undefined {
  return error instanceof DepositoError
    ? { code: error.code, detail: error.message.slice(0, maxDetailLength) }
    : undefined;
}

/**
 * How the caller treats each refusal code.
 *
 * - `same`: it raises the same error, naming the peer.
 * - `client`: it passes the error unchanged to the uploading client, whichever node stores the upload.
 * - `absent`: the peer is starting or stopping, and counts as unreachable.
 */
const meanings: Partial<Record<ErrorCode, "same" | "client" | "absent">> = {
  "blob-not-found": "same",
  "blob-damaged": "same",
  "digest-mismatch": "same",
  "size-mismatch": "same",
  "too-many-requests": "same",
  "not-enough-space": "same",
  "not-a-member": "same",
  "no-catalog": "same",
  "upload-not-found": "client",
  "upload-conflict": "client",
  "checksum-mismatch": "client",
  "invalid-header": "client",
  "no-quorum": "absent",
  "upload-aborted": "absent",
};

/** Whether this release has no meaning for the refusal's code, as for a code from a newer release. */
export function isUnknownRefusal({ code }: Refusal): boolean {
  return !Object.hasOwn(meanings, code) && code !== "unauthenticated";
}

/**
 * Converts a refusal into an error. A failure of the peer itself, or a code from a newer release, becomes
 * `peer-refused`.
 */
export function errorOfRefusal(peer: string, { code, detail }: Refusal): DepositoError {
  const meaning = Object.hasOwn(meanings, code) ? meanings[code as ErrorCode] : undefined;
  if (meaning === "client") return new DepositoError(code as ErrorCode, detail);
  const message = `${peer} answered ${code}: ${detail}`;
  if (code === "unauthenticated") return secretMismatchError(message);
  if (meaning === "same") return new DepositoError(code as ErrorCode, message);
  return new DepositoError(meaning === "absent" ? "peer-unreachable" : "peer-refused", message);
}

export function secretMismatchError(what: string, cause?: unknown): DepositoError {
  return new DepositoError("not-a-member", `${what} (is the cluster secret the same on both nodes?)`, { cause });
}
