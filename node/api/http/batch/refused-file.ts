import type { RefusedFile } from "../../../../client/batch-wire.ts";
import { DepositoError } from "../../../base/errors.ts";
import { problemDocument } from "../problems/problem-document.ts";
import { problemOf } from "../problems/problems.ts";

/** A file among others that was refused. @throws {Error} what is no refusal */
export function refusedFile(name: string, error: unknown, requestId: string): RefusedFile {
  return { name, outcome: "refused", problem: problemFromError(error, requestId) };
}

/** @throws {Error} what is no refusal */
export function problemFromError(error: unknown, requestId: string): RefusedFile["problem"] {
  const known = error instanceof DepositoError ? problemOf(error.code) : undefined;
  if (known === undefined || known.code === "internal-error") throw error;
  return problemDocument(known.code, (error as DepositoError).message, requestId);
}
