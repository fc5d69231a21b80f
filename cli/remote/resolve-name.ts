import { DepositoProblem } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Session } from "../session.ts";

/**
 * Calls `action` with the name that was typed or, where no file has it, with one that looks the same: macOS writes `é` as two
 * characters, other systems as one. `folderHint` makes the hint for a name that is a folder's; with it the empty file that
 * marks a folder counts as a folder too.
 * @throws {CommandError} `notFound` with that hint
 */
export async function withResolvedName<T>(
  session: Session,
  name: string,
  action: (name: string) => Promise<T>,
  folderHint?: (folder: string) => string,
): Promise<T> {
  const refuse = (folder: string) => {
    const hint = folderHint?.(folder) ?? `${folder} stands for what is in it`;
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

/** S3 programs make a folder as an empty file, whose name ends with `/`. */
async function isFolderMarker(session: Session, name: string): Promise<boolean> {
  return name.endsWith("/") && (await session.client().stat(name, { signal: session.signal })).size === 0;
}

export function isNotFound(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "file-not-found";
}

/** What was asked for, or undefined where there is no such file. */
export async function unlessNotFound<T>(request: Promise<T>): Promise<T | undefined> {
  return await request.catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
    return undefined;
  });
}

/** The file is not as an entity tag or `--new` said. */
export function isPreconditionFailure(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "precondition-failed";
}

/** The credentials are right, and may not do this. */
export function isForbidden(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "forbidden";
}

/** What a missing name may have meant: a file whose name looks the same, or a folder, with `/` at its end. */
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
