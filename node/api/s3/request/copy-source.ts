/** Parses the `x-amz-copy-source` header, which names the source object of CopyObject and UploadPartCopy. */

import type { IncomingHttpHeaders } from "node:http";
import { percentDecode } from "../../request-target.ts";
import { S3Error } from "../errors.ts";
import { lookupNameOf, type S3Exchange, type S3Options } from "../exchange.ts";
import { ignoreNotFound, requireVersionId } from "../object/versions.ts";

const versionIdSeparator = "?versionId=";

interface CopySource {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string | undefined;
}

/**
 * Returns the source object. Amazon reads `+` as a space and MinIO reads it as a plus. Clients rely on both, so the
 * interpretation that names an existing object wins.
 * @throws {S3Error} `InvalidArgument` if the header is malformed, or if both interpretations name an existing object
 */
export async function resolveCopySource(options: S3Options, exchange: S3Exchange): Promise<CopySource> {
  const [path = "", versionId] = String(exchange.request.headers["x-amz-copy-source"]).split(versionIdSeparator);
  const withPlus = parseSource(path, versionId);
  // A client that encodes spaces in another way means a literal plus by `+`.
  if (!path.includes("+") || / |%20/.test(path)) return withPlus;
  const withSpace = parseSource(path.replaceAll("+", " "), versionId);
  if (/%2b/i.test(path)) return withSpace;
  if (!(await exists(options, exchange, withSpace))) return withPlus;
  if (!(await exists(options, exchange, withPlus))) return withSpace;
  // A wrong guess could lose data, because a move deletes its source after the copy.
  throw new S3Error(
    "InvalidArgument",
    `x-amz-copy-source may mean "${withSpace.key}" or "${withPlus.key}", and both exist. Send a space as %20 and a plus as %2B.`,
  );
}

/** Whether the copy source includes a version id. */
export function hasSourceVersionId(headers: IncomingHttpHeaders): boolean {
  return String(headers["x-amz-copy-source"]).includes(versionIdSeparator);
}

function parseSource(path: string, versionId: string | undefined): CopySource {
  const source = percentDecode(path, "invalid-header").replace(/^\//, "");
  const slash = source.indexOf("/");
  if (slash < 1 || slash === source.length - 1)
    throw new S3Error("InvalidArgument", "x-amz-copy-source must be /<bucket>/<key>, percent-encoded");
  return { bucket: source.slice(0, slash), key: source.slice(slash + 1), versionId };
}

async function exists({ service }: S3Options, { grant }: S3Exchange, source: CopySource): Promise<boolean> {
  const { versionId } = source;
  const record = await ignoreNotFound(async () =>
    versionId === undefined
      ? await service.record(grant, lookupNameOf(source))
      : await service.versions.s3.find(grant, lookupNameOf(source), requireVersionId(versionId)),
  );
  return record !== undefined;
}
