import type { ProblemDocument } from "./wire.ts";

/** The facts of a refusal. */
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
 * A refusal by a node. `slug` is the stable name of the kind of problem, such as `file-not-found`, which every node
 * explains at `/problems/<slug>`.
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
  /** When the same request may succeed, if the node knows. */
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

/** A browser hides the answers of a node that does not allow the page's origin. Another node may allow it. */
export class CorsRefusal extends DepositoProblem {}

/** One request that got no answer. */
export interface BrokenAttempt {
  readonly endpoint: string;
  readonly reason: string;
}

/**
 * No node answered within the time limit. A change may have happened; reads, deposits, edits and removals can safely be
 * repeated.
 */
export class NodesUnreachable extends Error {
  override readonly name = "NodesUnreachable";
  /** The last attempt at each endpoint. */
  readonly attempts: readonly BrokenAttempt[];

  constructor(attempts: readonly BrokenAttempt[], options?: ErrorOptions) {
    super(`no node answered: ${attempts.map(({ endpoint, reason }) => `${endpoint} (${reason})`).join(", ")}`, options);
    this.attempts = attempts;
  }
}

/** The received bytes are not those that were sent: they were damaged on the way, or their source changed. */
export class DigestMismatch extends Error {
  override readonly name = "DigestMismatch";
  /** What the sha256 should be, in hex. */
  readonly expected: string;
  readonly actual: string;

  constructor(what: string, digests: { readonly expected: string; readonly actual: string }) {
    super(`${what}: the sha256 should be ${digests.expected} and is ${digests.actual}`);
    this.expected = digests.expected;
    this.actual = digests.actual;
  }
}

/** The refusal in an answer. */
export async function readProblem(response: Response, endpoint: string): Promise<DepositoProblem> {
  const text = await response.text().catch(() => ""); // the connection broke after the status: that still says enough
  const document = readDocument(response, text);
  if (document === undefined) return unexpectedResponse(response, endpoint, "and no problem document");
  const { type, title, detail } = document;
  return new DepositoProblem({
    ...problemFieldsOf(response, endpoint),
    slug: type.replace(problemTypePrefix, ""),
    title,
    detail,
  });
}

const unexpectedSlug = "unexpected-answer";

/** The error for an answer that no node sends, only a proxy or another server. Its slug is `unexpected-answer`. */
export function unexpectedResponse(response: Response, endpoint: string, what: string): DepositoProblem {
  const isRedirect = response.type === "opaqueredirect" || (response.status >= 300 && response.status < 400);
  const target = response.headers.get("location") ?? "another address";
  return new DepositoProblem({
    ...problemFieldsOf(response, endpoint),
    slug: unexpectedSlug,
    title: "The answer is not one of deposito",
    detail: isRedirect ? `${endpoint} redirects to ${target}` : `${endpoint} answers ${response.status}, ${what}`,
  });
}

/** Whether it is such an answer or a hidden one, which say nothing of what a node has done. */
export function isUnexpected(error: Error): error is DepositoProblem {
  return error instanceof CorsRefusal || (error instanceof DepositoProblem && error.slug === unexpectedSlug);
}

/** The beginning of a problem's type. */
const problemTypePrefix = /^\/problems\//;

function problemFieldsOf(
  { status, headers }: Response,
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

function readDocument(response: Response, text: string): ProblemDocument | undefined {
  if (response.headers.get("content-type")?.startsWith("application/problem+json") !== true) return undefined;
  try {
    const document = JSON.parse(text) as Partial<ProblemDocument> | null;
    // Other programs answer with such documents, too.
    return problemTypePrefix.test(document?.type ?? "") ? (document as ProblemDocument) : undefined;
  } catch {
    return undefined; // cut off in the middle
  }
}
