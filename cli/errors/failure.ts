/** Converts any error thrown by a CLI command into a `Failure`: the message and hint to print, and the exit reason. */

import { isOverQuota } from "../../client/display/over-quota.ts";
import { UploadCutOff } from "../../client/errors.ts";
import { DepositoProblem, DigestMismatch, NodesUnreachable } from "../../client/index.ts";
import type { ExitReason } from "../../node/process/exit-codes.ts";
import type { Texts } from "../texts/texts.ts";
import { CommandError } from "./command-error.ts";
import { describeError, isSystemError } from "./describe-error.ts";

/** A failure, ready to be printed. */
export interface Failure {
  /** Determines the command's exit code. */
  readonly exitReason: ExitReason;
  /** One line, or several. */
  readonly message: string | readonly string[];
  readonly hint?: string | undefined;
  /** The problem type, if a node refused the request. */
  readonly slug?: string | undefined;
  readonly status?: number | undefined;
  readonly requestId?: string | undefined;
  readonly endpoint?: string | undefined;
}

/** Converts a thrown error. `subject` is the file or node concerned, and prefixes the message. */
export function toFailure(error: unknown, texts: Texts, subject?: string): Failure {
  const withSubject = (message: string) => (subject ? `${subject}: ${message}` : message);
  if (error instanceof CommandError) return { exitReason: error.exitReason, message: error.lines, hint: error.hint };
  if (error instanceof DepositoProblem) {
    const { slug, status, requestId, endpoint, title, detail } = error;
    // Only the cluster can tell whether a profile's key is the root key.
    if (slug === "forbidden" && detail.startsWith("this route is for operators"))
      return { exitReason: "refused", message: texts.needsOperator, hint: texts.needsOperatorHint, slug, status };
    const message = withSubject(detail === "" ? title : detail);
    return { exitReason: exitReasonOf(error), message, hint: hintOf(error, texts), slug, status, requestId, endpoint };
  }
  if (error instanceof NodesUnreachable) {
    const tried = error.attempts
      .map(({ endpoint, reason }) => `${endpoint} (${texts.reasons[reason] ?? reason})`)
      .join(", ");
    return {
      exitReason: "unavailable",
      message: withSubject(texts.noResponse(tried)),
      hint: error instanceof UploadCutOff ? texts.proxySizeHint : texts.hints["unreachable"],
    };
  }
  if (error instanceof DigestMismatch)
    return { exitReason: "different", message: error.message, hint: texts.hints["digest-mismatch"] };
  return localFailure(error, texts, withSubject);
}

/** Whether a node refused the value of an option, which is the same for every file of a command. */
export function isAboutOption(error: unknown): boolean {
  if (!(error instanceof DepositoProblem)) return false;
  const isInvalid = error.slug === "invalid-header" || error.slug === "invalid-body";
  return (
    error.slug === "replicas-out-of-range" || (isInvalid && /content-?type|description|if-match/i.test(error.detail))
  );
}

/** Lock and quota errors have no slugs of their own, so they are recognized by their detail text. */
function hintOf({ slug, status, detail }: DepositoProblem, texts: Texts): string | undefined {
  if (slug === "unexpected-answer" && status === 413) return texts.proxySizeHint;
  // The usual hint is about credentials, but no credentials override a lock.
  if (slug === "forbidden" && /^this version is (locked|under legal hold)|^\d+ locked version/.test(detail))
    return undefined;
  // A key that only adds files gets this detail, and may be unable to follow the usual hint.
  if (slug === "precondition-failed" && detail.includes("a file with this name exists")) return texts.nameTakenHint;
  // The usual hint is about a file. These details are about something else, and name their own next step.
  if (
    slug === "precondition-failed" &&
    /deposito (rule|remote|ls|mv|rm)\b|aws s3api |: try again |: choose another/.test(detail)
  )
    return undefined;
  if (slug === "not-enough-nodes" && detail.includes("handing over to its standby")) return undefined;
  if (slug === "not-enough-space" && detail.includes("deposito bucket set ")) return undefined;
  if (isOverQuota({ slug, detail })) return texts.overQuotaHint;
  // A key limited to a folder is not told whether the disks or the quota are full.
  if (slug === "not-enough-space" && detail.includes("the client's quota")) return texts.noSpaceOrQuotaHint;
  return texts.hints[slug];
}

function exitReasonOf({ slug, status, detail }: DepositoProblem): ExitReason {
  if (detail.startsWith("an option does not apply to ")) return "usage";
  if (slug === "digest-mismatch") return "different";
  if (slug === "unexpected-answer") return status >= 502 && status <= 504 ? "unavailable" : "failed"; // the response is not from a node
  switch (status) {
    case 401:
    case 403:
      return "refused";
    case 404:
      return "notFound";
    case 409:
    case 412:
      return "conflict";
    case 410:
      return "unsafe";
    case 408:
    case 429:
    case 503:
      return "unavailable";
    case 507:
      return "full";
    default:
      return "failed";
  }
}

/** Converts an interruption, an operating system error or a bug. */
function localFailure(error: unknown, texts: Texts, withSubject: (text: string) => string): Failure {
  if (error instanceof Error && (error.name === "AbortError" || error.name === "ExitPromptError"))
    return { exitReason: "interrupted", message: texts.interrupted };
  if (isSystemError(error) && error.code === "ENOENT")
    return { exitReason: "notFound", message: texts.localPathNotFound(error.path ?? error.message) };
  const [first = "", ...more] = describeError(error);
  return { exitReason: "failed", message: [withSubject(first), ...more] };
}
