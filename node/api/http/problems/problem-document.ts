/** Builds problem documents (RFC 9457), the JSON bodies of the HTTP API's error responses. */

import type { ProblemDocument } from "../../../../client/wire.ts";
import { ConsentRequired, consentToken } from "../../../service/request/consent.ts";
import type { ApiResponse } from "../../exchange.ts";
import { guestDetail, guestTitle } from "../../guest-answers.ts";
import type { RawErrorResponse } from "../../server/parser-errors.ts";
import { consequencesJson } from "../consent.ts";
import { type ProblemCode, problems } from "./problems.ts";

/** The media type of problem documents (RFC 9457). */
export const problemMediaType = "application/problem+json";

export function problemDocument(code: ProblemCode, detail: string, requestId: string): ProblemDocument {
  const { status, title } = problems[code];
  return { type: `/problems/${code}`, title, status, detail, instance: requestId };
}

/** The document for a request's error, reduced if the caller is a link's guest. */
export function problemFor(
  { isGuest, requestId }: ApiResponse["locals"],
  code: ProblemCode,
  message: string,
  error: unknown,
): ProblemDocument {
  const document = problemDocument(code, message, requestId);
  if (error instanceof ConsentRequired && !isGuest)
    return {
      ...document,
      consequences: consequencesJson(error.consequences),
      consent: consentToken(error.consequences),
    };
  if (!isGuest) return document;
  return {
    ...document,
    title: guestTitle(document.status) ?? document.title,
    detail: guestDetail(code, message, error),
  };
}

/** The error response for a request that could not be parsed. */
export function formatRawProblem(code: ProblemCode, detail: string, requestId: string): RawErrorResponse {
  const body = JSON.stringify(problemDocument(code, detail, requestId));
  return { status: problems[code].status, mediaType: problemMediaType, body };
}
