import type { Connection } from "../connection.ts";
import { DepositoProblem } from "../errors.ts";
import { mayPass } from "../failures.ts";
import { newRequestKey } from "../request-key.ts";
import { type FailedFile, isUnknownRoute } from "./results.ts";

/** What a node answered for the first files of those that it was asked for: for all, unless it could not go on. */
export interface ManyAnswers<Answer> {
  readonly endpoint: string;
  readonly answers: readonly (Answer | FailedFile)[];
}

/**
 * Asks for many files until each is done or refused for good. Those whose refusal may pass are asked for again, with the same key:
 * so each counts once.
 */
export async function untilDecided<File extends { readonly name: string }, Answer extends object>(
  connection: Connection,
  files: readonly File[],
  signal: AbortSignal | undefined,
  ask: (files: readonly File[], key: string) => Promise<ManyAnswers<Answer>>,
): Promise<readonly (Answer | FailedFile)[]> {
  const key = newRequestKey();
  const patience = connection.patience();
  const results = new Map<File, Answer | FailedFile>();
  for (let left = files; left.length > 0; ) {
    let endpoint: string;
    try {
      const asked = await ask(left, key);
      endpoint = asked.endpoint;
      for (const [at, file] of left.entries())
        results.set(file, asked.answers[at] ?? { name: file.name, error: cutOff });
    } catch (error) {
      signal?.throwIfAborted();
      if (results.size === 0) throw error;
      // Those that are decided stay so. A node of an earlier release is passed over, since only this request knows the key.
      if (!isUnknownRoute(error)) {
        for (const file of left) results.set(file, { name: file.name, error: error as Error });
        break;
      }
      endpoint = error.endpoint ?? "";
    }
    left = left.filter((file) => mayBeOtherwise(results.get(file)));
    const failed = left.length > 0 ? results.get(left[0] as File) : undefined;
    if (failed === undefined || !("error" in failed)) break;
    try {
      await connection.giveUp({ endpoint, error: failed.error, idleMs: 0 }, patience, { signal });
    } catch {
      signal?.throwIfAborted();
      break; // each has its own refusal already
    }
  }
  return files.map((file) => results.get(file) ?? { name: file.name, error: cutOff });
}

/** For files behind the one at which a node could not go on. */
const cutOff = new DepositoProblem({
  slug: "no-quorum",
  status: 503,
  title: "The node could not go on",
  detail: "files before this one could not be deposited",
});

function mayBeOtherwise(result: object | undefined): boolean {
  return result !== undefined && "error" in result && result.error instanceof DepositoProblem && mayPass(result.error);
}
