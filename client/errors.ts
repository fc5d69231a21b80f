/**
 * The errors that the library throws, and the code that turns an HTTP error response (a problem document) into a
 * `DepositoProblem`.
 */

import type { IncomingResponse } from "./transport/request.ts";
import type { Consequence } from "./wire/consequence.ts";
import type { ProblemDocument } from "./wire.ts";

/** The constructor arguments of `DepositoProblem`. */
export interface ProblemFields {
  readonly slug: string;
  readonly status: number;
  readonly title: string;
  readonly detail: string;
  readonly requestId?: string | undefined;
  readonly endpoint?: string | undefined;
  readonly retryAfterSeconds?: number | undefined;
}

/**
 * A node refused the request. `slug` is the stable name of the kind of problem, such as `file-not-found`. Every node
 * explains each slug at `/problems/<slug>`.
 */
export class DepositoProblem extends Error {
  override readonly name = "DepositoProblem";
  readonly slug: string;
  /** The HTTP status. */
  readonly status: number;
  readonly title: string;
  /** The reason for this refusal. */
  readonly detail: string;
  /** The request's id in the node's log; undefined if the request was never sent. */
  readonly requestId: string | undefined;
  /** The node that refused. */
  readonly endpoint: string | undefined;
  /** How many seconds to wait before a retry, if the node sent `Retry-After`. */
  readonly retryAfterSeconds: number | undefined;

  constructor(fields: ProblemFields) {
    super(`${fields.title}: ${fields.detail}`);
    this.slug = fields.slug;
    this.status = fields.status;
    this.title = fields.title;
    this.detail = fields.detail;
    this.requestId = fields.requestId;
    this.endpoint = fields.endpoint;
    this.retryAfterSeconds = fields.retryAfterSeconds;
  }
}

/** The request has consequences that nobody has accepted, so nothing was changed. See the option `confirm`. */
export class ConsentRequired extends DepositoProblem {
  readonly consequences: readonly Consequence[];
  /** The value of the header `Deposito-Consent` that accepts these consequences. */
  readonly consent: string;

  constructor(fields: ProblemFields, consequences: readonly Consequence[], consent: string) {
    super({ ...fields, detail: ["Nothing was changed.", ...consequences.map(({ message }) => message)].join(" ") });
    this.consequences = consequences;
    this.consent = consent;
  }
}

/** The node does not allow the page's origin, so the browser hides its responses. Another node may allow the origin. */
export class CorsRefusal extends DepositoProblem {}

/** An attempt that got no response from a node. */
export interface FailedAttempt {
  readonly endpoint: string;
  readonly reason: string;
}

/**
 * No node responded within the retry timeout. A requested change may or may not have been applied. Reads, deposits,
 * edits and removals are safe to retry.
 */
export class NodesUnreachable extends Error {
  override readonly name = "NodesUnreachable";
  /** The last attempt at each endpoint. */
  readonly attempts: readonly FailedAttempt[];

  constructor(attempts: readonly FailedAttempt[], options?: ErrorOptions) {
    super(`no node answered: ${attempts.map(({ endpoint, reason }) => `${endpoint} (${reason})`).join(", ")}`, options);
    this.attempts = attempts;
  }
}

/** Uploads broke off without a response, although the node answers other requests. A proxy's size limit does that. */
export class UploadCutOff extends NodesUnreachable {
  constructor({ attempts, cause }: NodesUnreachable, endpoint: string) {
    const explained = attempts.map((attempt) =>
      attempt.endpoint === endpoint ? { endpoint, reason: `${attempt.reason}; ${cutOffReason}` } : attempt,
    );
    super(explained, { cause });
  }
}

const sizeAdvice = "(in nginx, client_max_body_size)";
const cutOffReason = `the upload was cut off although the node answers other requests, so check the size limit of any proxy ${sizeAdvice}`;

/** The bytes received differ from the bytes sent: they were corrupted in transit, or their source changed. */
export class DigestMismatch extends Error {
  override readonly name = "DigestMismatch";
  /** The expected sha256, in hex. */
  readonly expected: string;
  readonly actual: string;

  constructor(what: string, digests: { readonly expected: string; readonly actual: string }) {
    super(`${what}: expected sha256 ${digests.expected}, found ${digests.actual}`);
    this.expected = digests.expected;
    this.actual = digests.actual;
  }
}

/** Converts an error response to a `DepositoProblem`. */
export async function readProblem(response: IncomingResponse, endpoint: string): Promise<DepositoProblem> {
  const text = await response.text().catch(() => ""); // if the body breaks off, the status is still useful
  const document = readDocument(response, text);
  if (document === undefined) return unexpectedResponse(response, endpoint, "without a problem document");
  const { type, title, detail, consequences = [], consent } = document;
  const fields = { ...problemFieldsOf(response, endpoint), slug: type.replace(problemTypePrefix, ""), title, detail };
  return consent === undefined ? new DepositoProblem(fields) : new ConsentRequired(fields, consequences, consent);
}

const unexpectedSlug = "unexpected-answer";

/**
 * Builds the `unexpected-answer` error for a response that must come from a proxy or another server, not from a node.
 * `what` completes the sentence "… returned 200".
 */
export function unexpectedResponse(response: IncomingResponse, endpoint: string, what: string): DepositoProblem {
  if (response.status === 413)
    return new DepositoProblem({
      ...problemFieldsOf(response, endpoint),
      slug: unexpectedSlug,
      title: "A proxy refused the size",
      detail: `a proxy at ${endpoint} refused the request as too large (413): raise its limit ${sizeAdvice}`,
    });
  const isRedirect = response.type === "opaqueredirect" || (response.status >= 300 && response.status < 400);
  const target = response.headers.get("location") ?? "another address";
  return new DepositoProblem({
    ...problemFieldsOf(response, endpoint),
    slug: unexpectedSlug,
    title: "The response is not from a deposito node",
    detail: isRedirect ? `${endpoint} redirects to ${target}` : `${endpoint} returned ${response.status} ${what}`,
  });
}

/** Whether the response was not from a node or was hidden by CORS. Neither case reveals what a node has done. */
export function isUnexpected(error: Error): error is DepositoProblem {
  return error instanceof CorsRefusal || (error instanceof DepositoProblem && error.slug === unexpectedSlug);
}

/** The prefix of a problem's `type`, which the slug follows. */
const problemTypePrefix = /^\/problems\//;

function problemFieldsOf(
  { status, headers }: IncomingResponse,
  endpoint: string,
): Omit<ProblemFields, "slug" | "title" | "detail"> {
  const retryAfter = headers.get("retry-after") ?? "";
  return {
    status,
    requestId: headers.get("x-request-id") ?? undefined,
    endpoint,
    // Nodes send seconds, never a date.
    retryAfterSeconds: /^\d{1,9}$/.test(retryAfter) ? Number(retryAfter) : undefined,
  };
}

function readDocument(response: IncomingResponse, text: string): ProblemDocument | undefined {
  if (response.headers.get("content-type")?.startsWith("application/problem+json") !== true) return undefined;
  try {
    const document = JSON.parse(text) as Partial<ProblemDocument> | null;
    // Other servers send problem documents too.
    return problemTypePrefix.test(document?.type ?? "") ? (document as ProblemDocument) : undefined;
  } catch {
    return undefined; // truncated JSON
  }
}
