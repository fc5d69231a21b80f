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

/** The refusal to send for `error`; undefined for a bug of this node, which belongs in its log. */
export function refusalOf(error: unknown): Refusal | undefined {
  return error instanceof DepositoError
    ? { code: error.code, detail: error.message.slice(0, maxDetailLength) }
    : undefined;
}

/**
 * What a peer's refusal means to the caller. `same`: the same error. `client`: an answer to the client that sends an upload,
 * whichever node keeps it. `absent`: the peer is starting or stopping, which is the same as being unreachable.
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

/** Whether only a newer node knows such a refusal. */
export function isUnknownRefusal({ code }: Refusal): boolean {
  return !Object.hasOwn(meanings, code) && code !== "unauthenticated";
}

/** The error that a refusal stands for; `peer-refused` for a failure of the peer itself, or a reason of a newer one. */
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
