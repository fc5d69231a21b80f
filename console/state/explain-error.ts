/** Decides what the console says about an error. A node's own words are English and meant for programs and commands. */

import { isOverQuota } from "../../client/display/over-quota.ts";
import { isUnexpected, UploadCutOff } from "../../client/errors.ts";
import { DepositoProblem, DigestMismatch, NodesUnreachable } from "../../client/index.ts";
import type { ProblemsText } from "../text/problems/problems-en.ts";
import { text } from "../text/text.ts";
import { PartialFolder } from "./files/partial-folder.ts";
import { guestLink } from "./guest/credentials.ts";
import { causePages } from "./manual-links.ts";
import { language } from "./preferences.ts";

/** An error whose message comes from the console's own texts. */
export class ExplainedError extends Error {}

export interface Explanation {
  /** What happened and the next step, in the reader's language. */
  readonly message: string;
  /** What the node or the browser said, in English. */
  readonly detail?: string;
  /** Whether the reader can use `detail` as it is. Otherwise it is shown only on request. */
  readonly isDetailPlain?: boolean;
}

type Cause = keyof ProblemsText["causes"];

/**
 * Recognises the refusals that need more specific advice than their error code gives. Each key names a text of the
 * console, and its value is a phrase to look for in the node's `detail`.
 */
export const causePhrases: Readonly<Record<Cause, string>> = {
  locked: "this version is locked",
  held: "under legal hold",
  needsToken: "needs the admin token",
  secretRule: "no control characters, and no space at either end",
  nameRule: "ASCII characters without spaces",
  bucketName: "cannot be a bucket's name",
  publicBlock: "public access block forbids",
  needsUpgrade: "upgrade every node",
  needsBackup: "a mirror copies the backup",
  hasBackup: "is the backup already",
  hasMirrors: "has mirrors. To keep the history",
  storeInUse: "another cluster or remote uses",
  nestedMove: "first rename that subfolder",
  policyStays: "would stay behind, and its",
  busyMoving: "another request is moving",
  bucketQuota: "exceed the quota of the bucket",
  noPolicy: "has no policy here",
  personDisabled: "is disabled here",
};

const guestMessages: Readonly<Record<string, keyof ProblemsText["guest"]>> = {
  unauthenticated: "refused",
  forbidden: "refused",
  "key-not-found": "refused",
  "file-not-found": "missing",
  "file-lost": "missing",
  "file-too-large": "noRoom",
  "not-enough-space": "noRoom",
  "limit-reached": "noRoom",
  "node-busy": "unavailable",
  "node-unreachable": "unavailable",
  "not-enough-nodes": "unavailable",
  "encryption-key-missing": "unavailable",
};

/**
 * Matches a `detail` that is written for programs: it names a command, an option, a route, a header, or a request's
 * body or one of its fields.
 */
const forPrograms =
  /\bdeposito [a-z]|(?:^|\s)--[a-z]|\/v1\/|\b(?:JSON|body|curl|Idempotency-Key|If-Match)\b|`|"\w+": |(?:^|\s)'[\w.]+'|^[\w.]+: /;

export function explainError(error: unknown): Explanation {
  const { problems } = text.value;
  const message = ownMessage(error);
  if (message !== undefined) return { message };
  if (!(error instanceof DepositoProblem))
    return { message: problems.unexpected, ...(error instanceof Error && withDetail(error.message)) };
  return { message: problemMessage(error), ...withDetail(error.detail) };
}

function withDetail(detail: string): Omit<Explanation, "message"> {
  return { detail, isDetailPlain: language.value === "en" && !forPrograms.test(detail) };
}

/**
 * Returns the message for an error that no node has described, such as a proxy's refusal. Undefined for any other
 * error.
 */
function ownMessage(error: unknown): string | undefined {
  const { problems, files } = text.value;
  if (error instanceof ExplainedError) return error.message;
  if (error instanceof DepositoProblem && error.status === 413 && isUnexpected(error)) return problems.proxySize;
  if (error instanceof PartialFolder) return files.partial(error.folder);
  if (error instanceof UploadCutOff) return problems.uploadCutOff;
  if (error instanceof NodesUnreachable) return problems.unreachable;
  if (error instanceof DigestMismatch) return problems.digest;
  return error instanceof DOMException && error.name === "QuotaExceededError" ? problems.browserFull : undefined;
}

/** The section of the manual that says more than the page of the problem's code, if there is one. */
export function manualPageOf(problem: DepositoProblem): string | undefined {
  const cause = causeOf(problem);
  return cause === undefined ? undefined : causePages[cause];
}

function causeOf({ detail }: DepositoProblem): Cause | undefined {
  return (Object.keys(causePhrases) as Cause[]).find((cause) => detail.includes(causePhrases[cause]));
}

function problemMessage(problem: DepositoProblem): string {
  const { guest, overQuota, causes, codes, unexpected } = text.value.problems;
  const forGuest = guestLink === undefined ? undefined : guestMessages[problem.slug];
  if (forGuest !== undefined) return guest[forGuest];
  if (isOverQuota(problem)) return overQuota;
  const cause = causeOf(problem);
  if (cause !== undefined) return causes[cause];
  // A node of a later release may know more codes.
  return Object.hasOwn(codes, problem.slug) ? codes[problem.slug as keyof typeof codes] : unexpected;
}
