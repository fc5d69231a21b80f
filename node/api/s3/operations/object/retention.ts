/**
 * The S3 Object Lock operations on one object version: get and put its retention and its legal hold.
 * `../bucket/lock.ts` handles the bucket's configuration.
 */

import type { Retention } from "../../../../catalog/model/types.ts";
import { versionIdOf } from "../../../../catalog/versions/s3-version-id.ts";
import { noSuchVersion, S3Error } from "../../../../s3-format/errors.ts";
import { eventHoldAdvice, type Lock, parseIsoTime, parseLockMode } from "../../../../s3-format/object/lock.ts";
import { documentShape, type Parsed, text, unsupported } from "../../../../s3-format/xml/shape.ts";
import { requireLockObject } from "../../auth/rights.ts";
import { lookupNameOf, requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { bypassesGovernance, requireObjectLock } from "../../object/lock.ts";
import { requestedRecord, requireVersionId } from "../../object/versions.ts";
import { idempotentContext } from "../../request/idempotency.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";

const retentionDocument = documentShape("Retention", {
  Mode: text(),
  RetainUntilDate: text(),
  EventHold: unsupported(eventHoldAdvice, ["", "OFF"]),
  EventHoldDuration: unsupported(eventHoldAdvice),
});
const legalHoldDocument = documentShape("LegalHold", { Status: text() });

export async function getRetention(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { retention } = await lockOf(options, exchange);
  if (retention === undefined)
    throw new S3Error("NoSuchObjectLockConfiguration", "The specified object does not have a ObjectLock configuration");
  const { mode, until } = retention;
  sendXml(exchange, "Retention", { Mode: mode.toUpperCase(), RetainUntilDate: new Date(until).toISOString() });
}

export async function getLegalHold(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { isHeld = false } = await lockOf(options, exchange);
  sendXml(exchange, "LegalHold", { Status: isHeld ? "ON" : "OFF" });
}

async function lockOf(options: S3Options, exchange: S3Exchange): Promise<Lock> {
  await requireBucket(options, exchange);
  requireObjectLock(options, exchange);
  return (await requestedRecord(options, exchange, "lock")).attributes ?? {};
}

/** PutObjectRetention. A document without a mode and a date removes the retention. */
export async function putRetention(options: S3Options, exchange: S3Exchange): Promise<void> {
  const retention = parseRetention(await readDocument(options, exchange, retentionDocument, requireLockObject));
  await requireBucket(options, exchange);
  requireObjectLock(options, exchange, retention);
  await changeLock(options, exchange, { retention: retention ?? { mode: "governance", until: 0 } });
}

/** @throws {S3Error} `MalformedXML` */
function parseRetention({ Mode, RetainUntilDate }: Parsed<typeof retentionDocument>): Retention | undefined {
  if (!Mode && !RetainUntilDate) return undefined;
  const [mode, until] = [parseLockMode(Mode), parseIsoTime(RetainUntilDate)];
  if (mode === undefined || until === undefined)
    throw new S3Error(
      "MalformedXML",
      "Mode must be GOVERNANCE or COMPLIANCE, and RetainUntilDate must be an ISO 8601 time",
    );
  return { mode, until };
}

export async function putLegalHold(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { Status: status } = await readDocument(options, exchange, legalHoldDocument, requireLockObject);
  if (status !== "ON" && status !== "OFF") throw new S3Error("MalformedXML", "Status must be ON or OFF");
  await requireBucket(options, exchange);
  requireObjectLock(options, exchange);
  await changeLock(options, exchange, { isHeld: status === "ON" });
}

/**
 * Changes the lock of the requested version, or else of the current one. Addresses it by id, because a concurrent write
 * may add a newer version.
 */
async function changeLock(options: S3Options, exchange: S3Exchange, attributes: Lock): Promise<void> {
  const id = requireVersionId(versionIdOf(await requestedRecord(options, exchange, "lock")));
  if (id.type === "marker") throw noSuchVersion();
  const name = lookupNameOf(exchange);
  const context = { ...idempotentContext(exchange, { name, operation: "edit", fingerprint: attributes }), name, id };
  if (
    (await options.service.versions.s3.edit({
      ...context,
      bypassesGovernance: bypassesGovernance(exchange),
      attributes,
    })) === undefined
  )
    throw noSuchVersion();
  sendEmpty(exchange, 200);
}
