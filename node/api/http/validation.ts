/**
 * Validates query parameters against zod schemas, and turns validation errors in queries and JSON bodies into readable
 * messages.
 */

import { z } from "zod";
import { DepositoError } from "../../base/errors.ts";
import { settingsErrorMap } from "../../base/settings-errors.ts";
import type { Exchange } from "../exchange.ts";
import { parseQuery } from "../request-target.ts";

const maxDetailLength = 500;

/**
 * Returns one line that names each invalid field by its path, truncated to fit a problem document. `subject` names the
 * whole input, for issues that concern no single field.
 */
export function describeIssues(error: z.ZodError, subject: "the body" | "the query"): string {
  const text = error.issues
    .map(({ path, message }) => `${path.length === 0 ? subject : `'${z.core.toDotPath(path)}':`} ${message}`)
    .join("; ");
  return text.length <= maxDetailLength ? text : `${text.slice(0, maxDetailLength)}…`;
}

/** Replaces zod's default messages with plain ones. */
export const plainMessages: z.core.ParseContext<z.core.$ZodIssue> = {
  error: (issue) => (issue.input === undefined ? "is missing" : settingsErrorMap(issue)),
};

/** Caches each schema's result for an empty query, which most requests have. */
const emptyQueryCache = new WeakMap<z.ZodType, unknown>();

/**
 * Parses and validates the request's query.
 * @throws {DepositoError} `invalid-query`: a parameter is unknown, repeated or out of range; the detail names it.
 */
export function readQuery<T>({ target }: Exchange, schema: z.ZodType<T>): T {
  if (target.query === "" && emptyQueryCache.has(schema)) return emptyQueryCache.get(schema) as T;
  const result = schema.safeParse(Object.fromEntries(parseQuery(target.query)), plainMessages);
  if (target.query === "" && result.success) emptyQueryCache.set(schema, result.data);
  if (result.success) return result.data;
  throw new DepositoError("invalid-query", describeIssues(result.error, "the query"), { cause: result.error });
}

/** The query of a route that has no parameters. */
export const noQuery = z.strictObject({});
