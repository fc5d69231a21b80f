/**
 * Resolves a file name that the user typed to a name in the cluster, allowing for Unicode normalization and for folder
 * names. Also classifies common error responses.
 */

import { DepositoProblem } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Session } from "../session.ts";

/**
 * Calls `action` with the typed name. If no such file exists, retries with the other Unicode normalization: macOS
 * writes `é` as two code points, other systems as one. `folderHint` builds the hint for a name that is a folder; if it
 * is given, an empty folder marker also counts as a folder.
 * @throws {CommandError} `notFound`, with that hint, if the name is a folder
 */
export async function withResolvedName<T>(
  session: Session,
  name: string,
  action: (name: string) => Promise<T>,
  folderHint?: (folder: string) => string,
): Promise<T> {
  const refuse = (folder: string) => {
    const hint = folderHint?.(folder) ?? `use ${folder} to select the files in it`;
    return new CommandError("notFound", `${name} is a folder`, hint);
  };
  try {
    if (folderHint !== undefined && (await isFolderMarker(session, name))) throw refuse(name);
    return await action(name);
  } catch (error) {
    if (!isNotFound(error)) throw error;
    const alternative = await findSimilarName(session, name);
    if (alternative === undefined) throw error;
    if (alternative.endsWith("/")) throw refuse(alternative);
    return await action(alternative);
  }
}

/** S3 tools represent a folder as an empty file whose name ends with `/`. */
async function isFolderMarker(session: Session, name: string): Promise<boolean> {
  return name.endsWith("/") && (await session.client().stat(name, { signal: session.signal })).size === 0;
}

export function isNotFound(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "file-not-found";
}

/** Returns the result of the request, or undefined if the file does not exist. */
export async function unlessNotFound<T>(request: Promise<T>): Promise<T | undefined> {
  return await request.catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
    return undefined;
  });
}

/** Whether the condition from an entity tag or `--new` failed. */
export function isPreconditionFailure(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "precondition-failed";
}

/** Whether the credentials are valid but lack the permission. */
export function isForbidden(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "forbidden";
}

/**
 * Returns what the user may have meant by a missing name: a file in another Unicode normalization, or a folder (ending
 * with `/`).
 */
export async function findSimilarName(session: Session, name: string): Promise<string | undefined> {
  const client = session.client();
  const { signal } = session;
  const forms = new Set([name, name.normalize("NFC"), name.normalize("NFD")]);
  for (const prefix of Array.from(forms).flatMap((form) => [form, `${form}/`])) {
    const { records } = await client.page({ prefix, limit: 1, signal });
    const [first] = records;
    if (first !== undefined && (first.name === prefix || prefix.endsWith("/"))) return prefix;
  }
  return undefined;
}

/**
 * Calls `action` with the name whose history has the version. `deposito history` also lists the versions that a file
 * left under its earlier names.
 */
export async function withNameOfVersion<T>(
  session: Session,
  { name, version }: { readonly name: string; readonly version: number | undefined },
  action: (name: string) => Promise<T>,
): Promise<T> {
  try {
    return await action(name);
  } catch (error) {
    if (version === undefined || !isNotFound(error)) throw error;
    for await (const entry of session.client().versions.entries(name, { followMoves: true, signal: session.signal })) {
      const isDeletion = "type" in entry && entry.type === "deleted";
      if (entry.version === version && entry.name !== name && !isDeletion) return await action(entry.name);
    }
    throw error;
  }
}
