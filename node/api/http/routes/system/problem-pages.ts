/**
 * HTTP routes that serve an HTML help page for each error code of the API, and an index of all codes. The `type` field
 * of an error response (an RFC 9457 problem document) links to these pages.
 */

import { z } from "zod";
import { DepositoError } from "../../../../base/errors.ts";
import { escapeHtml, plainPage, sendPlainPage } from "../../../pages/plain-page.ts";
import { openRoute } from "../../declare-route.ts";
import { isProblemCode, type ProblemCode, problemCodes, problems } from "../../problems/problems.ts";
import type { Route } from "../../route.ts";

const cacheControl = "public, max-age=3600";
const html = { "text/html": { schema: z.string() } };
const codeParameter = { schema: z.string().meta({ example: "file-not-found" }), parse: (code: string) => ({ code }) };

export const problemPageRoutes: readonly Route[] = [
  openRoute("readProblemPage", "get", "/problems/{code}")
    .describe("Get the explanation of one problem type")
    .parameter(codeParameter)
    .respond({ 200: { description: "An HTML page", content: html } }, ({ exchange, code }) => {
      if (!isProblemCode(code)) throw new DepositoError("no-such-route", "there is no such problem type");
      sendPlainPage(exchange, 200, problemPage(code), cacheControl);
    }),
  openRoute("readProblemsPage", "get", "/problems")
    .describe("List all problem types")
    .respond({ 200: { description: "An HTML page", content: html } }, ({ exchange }) =>
      sendPlainPage(exchange, 200, problemIndexPage(), cacheControl),
    ),
];

function problemPage(code: ProblemCode): string {
  const { status, title, remedy, retryAfterSeconds } = problems[code];
  const retry = retryAfterSeconds === undefined ? "" : `<p>Retry-After: ${retryAfterSeconds} s</p>`;
  return plainPage(
    title,
    `<p><code>${code}</code>, status ${status}</p><p>${escapeHtml(remedy)}</p>${retry}<p><a href="/problems">All problems</a></p>`,
  );
}

function problemIndexPage(): string {
  const rows = problemCodes.map((code) => {
    const { status, title } = problems[code];
    return `<tr><td>${status}</td><td><a href="/problems/${code}"><code>${code}</code></a></td><td>${escapeHtml(title)}</td></tr>`;
  });
  return plainPage(
    "Problems",
    `<table><thead><tr><th>Status</th><th>Problem</th><th>Meaning</th></tr></thead><tbody>${rows.join("")}</tbody></table>`,
  );
}
