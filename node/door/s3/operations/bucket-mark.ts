import { hasCode } from "../../../base/errors.ts";
import type { FileAttributes } from "../../../catalog/attributes.ts";
import { type FileName, parseFileName } from "../../../catalog/names.ts";
import type { Preconditions } from "../../../catalog/types.ts";
import type { Asked } from "../../../depot/types.ts";
import { S3Error } from "../errors.ts";
import { askedBy, prefixOf, requireBucket, type S3Exchange, type S3Options, wholeDepot } from "../exchange.ts";
import { askedOnce, isLaterAttempt } from "../invocation.ts";
import { unsignedPayload } from "../signature.ts";

// An empty file marks a bucket, and has what the bucket itself is to keep: its tags, and its rules for pages.

function markOf({ bucket }: S3Exchange): FileName {
  return parseFileName(prefixOf(bucket));
}

/** Nothing where a bucket has files, and no mark. @throws {S3Error} `NoSuchBucket` */
export async function markedWith(options: S3Options, exchange: S3Exchange): Promise<FileAttributes> {
  await requireBucket(options, exchange);
  return await readMark(options, exchange);
}

/** The same of a bucket that need not be there. */
export async function readMark({ depot }: S3Options, exchange: S3Exchange): Promise<FileAttributes> {
  if (exchange.bucket === wholeDepot) return {};
  try {
    const { attributes } = await depot.record(exchange.grant, markOf(exchange));
    return attributes ?? {};
  } catch (error) {
    if (hasCode(error, "file-not-found")) return {};
    throw error;
  }
}

/** What is left out stays. @throws {S3Error} `NoSuchBucket`; `InvalidRequest`: it is the whole depot */
export async function changeMark(options: S3Options, exchange: S3Exchange, attributes: FileAttributes): Promise<void> {
  if (exchange.bucket === wholeDepot) throw new S3Error("InvalidRequest", `${wholeDepot} has no settings of its own`);
  await requireBucket(options, exchange);
  const name = markOf(exchange);
  try {
    // A file that stands there may have bytes.
    await options.depot.edit({
      name,
      terms: { attributes },
      preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
      ...askedOnce(exchange, { name, verb: "edit", said: attributes }),
    });
  } catch (error) {
    if (!hasCode(error, "file-not-found")) throw error;
    await depositMark(options, exchange, attributes, { ...askedBy(exchange), ifNoneMatch: undefined });
  }
}

/** Creates the mark of a new bucket. False: it has one already, which stays as it is. */
export async function createMark(
  options: S3Options,
  exchange: S3Exchange,
  attributes: FileAttributes,
): Promise<boolean> {
  try {
    await depositMark(options, exchange, attributes, { ...creationOf(exchange), ifNoneMatch: { type: "any" } });
    return true;
  } catch (error) {
    if (hasCode(error, "precondition-failed")) return false;
    throw error;
  }
}

/** Whether an earlier attempt of this request created the mark. It may have failed before the bucket had all its settings. */
export async function isRetryOfCreation({ depot }: S3Options, exchange: S3Exchange): Promise<boolean> {
  const { grant, bucket } = exchange;
  if (!isLaterAttempt(exchange) || bucket === wholeDepot || !grant.isWhole) return false;
  return (await depot.formerDeposit({ name: markOf(exchange), ...creationOf(exchange) })) !== undefined;
}

function creationOf(exchange: S3Exchange): Asked {
  // The signed digest is that of the configuration, not of the mark's bytes.
  return askedOnce({ ...exchange, payload: unsignedPayload }, { name: markOf(exchange), verb: "deposit" });
}

async function depositMark(
  { depot }: S3Options,
  exchange: S3Exchange,
  attributes: FileAttributes,
  { ifNoneMatch, ...asked }: Asked & Pick<Preconditions, "ifNoneMatch">,
): Promise<void> {
  await depot.deposit({
    name: markOf(exchange),
    body: nothing(),
    declaredBytes: 0,
    declaredSha256: undefined,
    terms: { contentType: "application/x-directory", attributes },
    preconditions: { ifMatch: undefined, ifNoneMatch },
    bodyAwaited: false,
    ...asked,
    wantBody: () => undefined,
  });
}

async function* nothing(): AsyncGenerator<Uint8Array> {}
