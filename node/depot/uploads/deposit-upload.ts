import { createHash } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import { type BlobId, newBlobId } from "../../base/ids.ts";
import { termsOf } from "../../catalog/file-terms.ts";
import type { SecretMark } from "../../catalog/secret-mark.ts";
import type { FileRecord } from "../../catalog/types.ts";
import type { UploadFile } from "../../storage/uploads/upload-file.ts";
import type { UploadPart } from "../../storage/uploads/upload-holder.ts";
import type { UploadEnd, UploadFacts } from "../../storage/uploads/upload-record.ts";
import type { Grant } from "../grant.ts";
import type { DepotOptions } from "../options.ts";
import { onlyOver } from "../repeated-deposit.ts";
import { RequestCommands } from "../request-commands.ts";
import type { DepositAnswer, DepositRequest } from "../types.ts";
import type { Turn } from "./upload-turns.ts";

export interface DepositUploadOptions extends Pick<DepotOptions, "clock" | "chance"> {
  readonly deposit: (request: DepositRequest) => Promise<DepositAnswer>;
  /** What the client may do as of now: behind everything that was acknowledged before. */
  readonly grantOf: (facts: Pick<UploadFacts, "clientId">, provenBy: SecretMark | undefined) => Promise<Grant>;
  /** The file of that name, as far as this node has applied. */
  readonly standing: (facts: Pick<UploadFacts, "clientId" | "owner" | "name">) => FileRecord | undefined;
  /** The file that has a blob, whatever its name is by now. */
  readonly fileOf: (blobId: BlobId) => FileRecord | undefined;
  /** Whether a node that is there has its bytes. */
  readonly isAtHand: (record: FileRecord) => Promise<boolean>;
}

/** How many attempts are remembered: only the newest can still be undecided. */
const maxBlobIds = 16;
const maxDetailLength = 500;
const passing: ReadonlySet<string> = new Set([
  "no-quorum",
  "not-enough-nodes",
  "not-enough-space",
  "too-many-requests",
]);
const final: ReadonlySet<string> = new Set([
  "precondition-failed",
  "digest-mismatch",
  "size-mismatch",
  "replicas-out-of-range",
  "file-too-large",
]);

/** Whether the same deposit may succeed later. */
export function mayPass(end: UploadEnd): boolean {
  return end.type === "refused" && passing.has(end.code);
}

/**
 * Deposits the bytes of an upload and its last one (none for an empty file). Returns how the upload ends, unless a
 * retry may help.
 * @throws {DepositoError} `blob-damaged`: the bytes that were kept; `upload-aborted`: no client waits for it any more,
 *   and nothing is ordered; `storage-failed`
 */
export async function depositUpload(
  { clock, chance, deposit, grantOf, standing, fileOf, isAtHand }: DepositUploadOptions,
  file: UploadFile,
  last: Uint8Array,
  {
    hasNoClient,
    provenBy,
    ending,
  }: Pick<Turn, "hasNoClient"> & Pick<UploadPart, "provenBy"> & { readonly ending: AbortSignal },
): Promise<UploadEnd> {
  const { facts, blobIds } = file.record;
  const { key } = facts;
  const blobId = newBlobId(chance);
  // Durable before the deposit is ordered, so that the node recognises its own file after a crash.
  await file.keep({ touchedAt: clock.wallMs(), blobIds: [...blobIds, blobId].slice(-maxBlobIds) });
  /** What an earlier attempt has deposited, whose answer was lost. */
  const own = () => blobIds.map(fileOf).find((record) => record !== undefined);
  let lost: FileRecord | undefined;
  try {
    // Identical bytes need not be stored again, but only if these bytes really came, and not just their digest.
    const isThere = facts.sha256 !== undefined && standing(facts)?.blob.sha256 === facts.sha256;
    const isKnown = isThere && (await digestOf(whole(file, last, ending))) === facts.sha256;
    const grant = await grantOf(facts, provenBy);
    const former = own();
    const isOver = former?.ended !== undefined; // it was replaced or removed since
    if (former !== undefined && (isOver || (await isAtHand(former)))) return depositedBefore(former);
    lost = former; // the bytes of this upload may be the only ones left
    const { outcome, record } = await deposit({
      name: lost?.name ?? facts.name,
      terms: termsOf(facts),
      grant,
      preconditions: lost === undefined ? facts.preconditions : onlyOver(lost),
      restores: lost !== undefined,
      declaredBytes: facts.sizeBytes,
      declaredSha256: facts.sha256,
      blobId,
      body: whole(file, last, ending),
      spool: file.extent,
      bodyAwaited: isKnown,
      hasLeft: hasNoClient,
      commands:
        key === undefined
          ? undefined
          : new RequestCommands({ ...facts, grant, verb: "deposit", key, said: JSON.stringify(facts.preconditions) }),
      wantBody: () => undefined,
    });
    return { type: "deposited", outcome, version: record.version, sha256: record.blob.sha256 };
  } catch (error) {
    if (!(error instanceof DepositoError) || !(passing.has(error.code) || final.has(error.code))) throw error;
    const made = lost === undefined ? own() : undefined;
    if (made !== undefined) return depositedBefore(made);
    return { type: "refused", code: error.code, detail: error.message.slice(0, maxDetailLength) };
  }
}

async function* whole(file: UploadFile, last: Uint8Array, ending: AbortSignal): AsyncGenerator<Uint8Array> {
  for await (const chunk of file.read()) {
    ending.throwIfAborted();
    yield chunk;
  }
  yield last;
}

async function digestOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const digest = createHash("sha256");
  for await (const chunk of chunks) digest.update(chunk);
  return digest.digest("hex");
}

/** The end of an earlier attempt whose answer was lost. */
function depositedBefore({ version, blob, createdAt, updatedAt }: FileRecord): UploadEnd {
  const outcome = createdAt === updatedAt ? "created" : "replaced";
  return { type: "deposited", outcome, version, sha256: blob.sha256 };
}
