import type { IncomingMessage } from "node:http";
import type { Clock } from "../../../base/clock.ts";
import { DepositoError, hasCode } from "../../../base/errors.ts";
import { InvariantError } from "../../../base/invariant.ts";
import type { Logger } from "../../../base/telemetry/logger.ts";
import type { ApiResponse } from "../../exchange.ts";
import { send } from "../../response.ts";
import { problemDocument, problemMediaType } from "./problem-document.ts";
import { type Problem, type ProblemCode, problemOf, problems } from "./problems.ts";

interface ResolvedProblem {
  readonly code: ProblemCode;
  readonly problem: Problem;
  readonly detail: string;
}

export interface ProblemHandlerOptions {
  readonly logger: Logger;
  readonly clock: Clock;
  /** Called after the answer when the node must end: a broken invariant, or a write or sync that failed. */
  readonly onFatal: (error: unknown) => void;
}

/** Answers every error of a request with a problem document (RFC 9457). */
export class ProblemHandler {
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #onFatal: (error: unknown) => void;

  constructor({ logger, clock, onFatal }: ProblemHandlerOptions) {
    this.#logger = logger;
    this.#clock = clock;
    this.#onFatal = onFatal;
  }

  /** Special header fields (`Allow`, `WWW-Authenticate`, …) must be set on the response before. */
  respond(error: unknown, request: IncomingMessage, response: ApiResponse): void {
    const { requestId } = response.locals;
    const { code, problem, detail } = adjustForTus(request, this.#translate(error, requestId));
    if (problem.status >= 500) this.#log(error, problem, { requestId, method: request.method, code });
    if (response.headersSent || hasCode(error, "upload-aborted")) {
      // A reply that has begun must not look complete, and a client that has left needs none.
      response.destroy();
    } else {
      const retryAfter = problem.retryAfterSeconds;
      if (retryAfter !== undefined && !response.hasHeader("Retry-After")) {
        response.setHeader("Retry-After", String(retryAfter));
      }
      send(
        { request, response, clock: this.#clock },
        {
          status: problem.status,
          headers: { "Cache-Control": "no-store", "Content-Type": problemMediaType },
          body: JSON.stringify(problemDocument(code, detail, requestId)),
        },
      );
    }
    if (error instanceof InvariantError || hasCode(error, "storage-failed")) this.#onFatal(error);
  }

  #translate(error: unknown, requestId: string): ResolvedProblem {
    if (error instanceof DepositoError) {
      const known = problemOf(error.code);
      if (known !== undefined && known.code !== "internal-error") return { ...known, detail: error.message };
    }
    if (isRouterRefusal(error)) {
      return { code: "invalid-request", problem: problems["invalid-request"], detail: "the path is not valid" };
    }
    return { code: "internal-error", problem: problems["internal-error"], detail: `request ${requestId}` };
  }

  #log(error: unknown, { status }: Problem, fields: Readonly<Record<string, unknown>>): void {
    if (hasCode(error, "upload-aborted")) return;
    if (status === 500) this.#logger.error({ ...fields, err: error }, "a request failed");
    else
      this.#logger.warn(
        { ...fields, reason: error instanceof Error ? error.message : undefined },
        "a request was refused",
      );
  }
}

/**
 * Answers 423 to a question about an upload that is out of reach now: after other errors tus clients begin at the first
 * byte again. After 429 to a part they would never try again.
 */
function adjustForTus({ method, url = "" }: IncomingMessage, resolved: ResolvedProblem): ResolvedProblem {
  const isTransient = resolved.problem.retryAfterSeconds !== undefined;
  const isMisread = method === "HEAD" || resolved.code === "too-many-requests";
  if (!isTransient || !isMisread || !url.startsWith("/v1/uploads/")) return resolved;
  return { ...resolved, code: "upload-unreachable", problem: problems["upload-unreachable"] };
}

/** Express refuses a path that cannot be decoded with a `URIError` and a 400. */
function isRouterRefusal(error: unknown): boolean {
  return error instanceof URIError && "status" in error && error.status === 400;
}
