/**
 * The error handler of the HTTP API. It turns any error into a problem document (RFC 9457), logs server errors, and
 * stops the node after a fatal one.
 */

import type { IncomingMessage } from "node:http";
import { DepositoError, hasCode } from "../../../base/errors.ts";
import { InvariantError } from "../../../base/invariant.ts";
import type { ApiResponse } from "../../exchange.ts";
import type { ApiOptions } from "../../options.ts";
import { send } from "../../response.ts";
import { problemFor, problemMediaType } from "./problem-document.ts";
import { type Problem, type ProblemCode, problemOf, problems } from "./problems.ts";

interface ResolvedProblem {
  readonly code: ProblemCode;
  readonly problem: Problem;
  readonly detail: string;
}

type ProblemHandlerOptions = Pick<ApiOptions, "logger" | "clock" | "onFatal">;

export class ProblemHandler {
  readonly #options: ProblemHandlerOptions;

  constructor(options: ProblemHandlerOptions) {
    this.#options = options;
  }

  /**
   * Sends the error response. The caller must already have set any special headers (`Allow`, `WWW-Authenticate`, …).
   */
  respond(error: unknown, request: IncomingMessage, response: ApiResponse): void {
    const { requestId } = response.locals;
    const { code, problem, detail } = adjustForTus(request, this.#translate(error, requestId));
    response.locals.failure = { code, message: detail, error };
    if (problem.status >= 500) this.#log(error, problem, { requestId, method: request.method, code });
    if (response.headersSent || hasCode(error, "upload-aborted")) {
      // A response that has started must not look complete, and a disconnected client needs no response.
      response.destroy();
    } else {
      const retryAfter =
        (error instanceof DepositoError ? error.retryAfterSeconds : undefined) ?? problem.retryAfterSeconds;
      if (retryAfter !== undefined && !response.hasHeader("Retry-After")) {
        response.setHeader("Retry-After", String(retryAfter));
      }
      send(
        { request, response, clock: this.#options.clock },
        {
          status: problem.status,
          headers: { "Cache-Control": "no-store", "Content-Type": problemMediaType },
          body: JSON.stringify(problemFor(response.locals, code, detail, error)),
        },
      );
    }
    if (error instanceof InvariantError || hasCode(error, "storage-failed")) this.#options.onFatal(error);
  }

  #translate(error: unknown, requestId: string): ResolvedProblem {
    if (error instanceof DepositoError) {
      const known = problemOf(error.code);
      if (known !== undefined && known.code !== "internal-error") return { ...known, detail: error.message };
    }
    // The node repairs its catalog by itself, and another node can serve meanwhile. The message may name a path.
    if (hasCode(error, "catalog-damaged") || hasCode(error, "storage-unreadable")) {
      return { code: "no-quorum", problem: problems["no-quorum"], detail: "this node cannot read its disk right now" };
    }
    if (isRouterRefusal(error)) {
      return { code: "invalid-request", problem: problems["invalid-request"], detail: "the path is not valid" };
    }
    return { code: "internal-error", problem: problems["internal-error"], detail: `request ${requestId}` };
  }

  #log(error: unknown, { status }: Problem, fields: Readonly<Record<string, unknown>>): void {
    if (hasCode(error, "upload-aborted")) return;
    if (status === 500) this.#options.logger.error({ ...fields, err: error }, "a request failed");
    else
      this.#options.logger.warn(
        { ...fields, reason: error instanceof Error ? error.message : undefined },
        "a request was refused",
      );
  }
}

/**
 * Replaces some transient errors with 423, which tus clients retry. After any other error to HEAD they restart from the
 * first byte, and after a 429 to PATCH they give up.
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
