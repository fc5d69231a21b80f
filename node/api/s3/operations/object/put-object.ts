/**
 * The S3 operation PutObject. Parses the request's metadata and conditions, streams the body to `service.deposit`,
 * which stores and replicates it, and responds with the ETag.
 */

import { checksumHeaders } from "../../../../s3-format/object/checksums.ts";
import { fileNameOf } from "../../../../s3-format/object/key.ts";
import { fileBody } from "../../../transfer/file-body.ts";
import { requireType } from "../../body/declared-checksum.ts";
import { extraDigests, ObjectBody } from "../../body/object-body.ts";
import { refineIfMatchError, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { parseObjectMetadata } from "../../object/attributes.ts";
import { reportEncryption, requestedEncryption } from "../../object/encryption.ts";
import { attributesOf, etagOf } from "../../object/info.ts";
import { versionIdHeaders } from "../../object/versions.ts";
import { writeConditions } from "../../request/conditions.ts";
import { idempotentContext } from "../../request/idempotency.ts";
import { sendEmpty } from "../../response/send.ts";
import { expirationHeaders } from "../bucket/lifecycle.ts";

export async function putObject(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { request, payload, signing } = exchange;
  const { headers } = request;
  const name = fileNameOf(exchange);
  const encryption = requestedEncryption(options, request);
  const context = idempotentContext(exchange, { name, operation: "deposit", isIdentifiedByBytes: true });
  try {
    await requireBucket(options, exchange);
  } catch (missing) {
    // A retry must succeed even if the object from the first attempt has since been deleted, and its bucket with it.
    if ((await options.service.storedDeposit({ name, ...context })) === undefined) throw missing;
  }
  const startMs = options.clock.monotonicMs();
  const requestBody = fileBody(options, exchange, extraDigests(headers));
  const body = new ObjectBody({ headers, payload, signing, bytes: requestBody });
  requireType(headers, body.algorithm && "bytes");
  const metadata = parseObjectMetadata(headers, options.settings);
  try {
    const { record } = await options.service.deposit({
      name,
      body,
      declaredBytes: body.sizeBytes,
      declaredSha256: body.sha256,
      metadata,
      encryption,
      computedAttributes: () => body.computedAttributes,
      preconditions: await writeConditions(options, exchange),
      version: { isNew: true },
      expectsContinue: false,
      ...context,
      sendContinue: () => requestBody.sendContinue(),
    });
    options.latencies.recordDeposit(options.clock.monotonicMs() - startMs - requestBody.clientWaitMs);
    // From the record, since a retry does not read the body.
    const { checksum } = attributesOf(options, record, encryption?.key);
    reportEncryption(options, exchange, record.blob.seal);
    sendEmpty(exchange, 200, {
      ETag: `"${etagOf(options, record)}"`,
      ...expirationHeaders(options, record),
      ...versionIdHeaders(options, exchange, record),
      ...checksumHeaders(checksum),
    });
  } catch (error) {
    throw await refineIfMatchError(options, exchange, error);
  } finally {
    options.httpMetrics.countFileBytes("in", requestBody.receivedBytes);
  }
}
