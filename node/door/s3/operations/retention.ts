import type { Retention } from "../../../catalog/attributes.ts";
import { versionIdOf } from "../../../depot/history/version-id.ts";
import { sendNothing, sendXml } from "../answer.ts";
import { noSuchVersion, S3Error } from "../errors.ts";
import { requireBucket, type S3Exchange, type S3Options, soughtNameOf } from "../exchange.ts";
import { askedOnce } from "../invocation.ts";
import { insteadOfEventHolds, type Lock, mayShorten, modeOf, requireLocks, timeOf } from "../object-lock.ts";
import { recordAsked, versionIn } from "../object-version.ts";
import { readDocument } from "../read-document.ts";
import { mayChangeObject } from "../rights.ts";
import { documentShape, type Parsed, text, unsupported } from "../xml-shape.ts";

const retentionDocument = documentShape("Retention", {
  Mode: text(),
  RetainUntilDate: text(),
  EventHold: unsupported(insteadOfEventHolds, ["", "OFF"]),
  EventHoldDuration: unsupported(insteadOfEventHolds),
});
const legalHoldDocument = documentShape("LegalHold", { Status: text() });

/** GetObjectRetention */
export async function getRetention(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { retention } = await lockOf(options, exchange);
  if (retention === undefined)
    throw new S3Error("NoSuchObjectLockConfiguration", "The specified object does not have a ObjectLock configuration");
  const { mode, until } = retention;
  sendXml(exchange, "Retention", { Mode: mode.toUpperCase(), RetainUntilDate: new Date(until).toISOString() });
}

/** GetObjectLegalHold */
export async function getLegalHold(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { isHeld = false } = await lockOf(options, exchange);
  sendXml(exchange, "LegalHold", { Status: isHeld ? "ON" : "OFF" });
}

async function lockOf(options: S3Options, exchange: S3Exchange): Promise<Lock> {
  await requireBucket(options, exchange);
  requireLocks(options, exchange);
  return (await recordAsked(options, exchange)).attributes ?? {};
}

/** PutObjectRetention. Without a mode and a time it takes the retention away. */
export async function putRetention(options: S3Options, exchange: S3Exchange): Promise<void> {
  const retention = retentionIn(await readDocument(options, exchange, retentionDocument, mayChangeObject));
  await requireBucket(options, exchange);
  requireLocks(options, exchange, retention);
  await changeLock(options, exchange, { retention: retention ?? { mode: "governance", until: 0 } });
}

/** @throws {S3Error} `MalformedXML` */
function retentionIn({ Mode, RetainUntilDate }: Parsed<typeof retentionDocument>): Retention | undefined {
  if (!Mode && !RetainUntilDate) return undefined;
  const [mode, until] = [modeOf(Mode), timeOf(RetainUntilDate)];
  if (mode === undefined || until === undefined)
    throw new S3Error("MalformedXML", "Mode must be GOVERNANCE or COMPLIANCE, and RetainUntilDate a time in ISO 8601");
  return { mode, until };
}

/** PutObjectLegalHold */
export async function putLegalHold(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { Status: status } = await readDocument(options, exchange, legalHoldDocument, mayChangeObject);
  if (status !== "ON" && status !== "OFF") throw new S3Error("MalformedXML", "Status must be ON or OFF");
  await requireBucket(options, exchange);
  requireLocks(options, exchange);
  await changeLock(options, exchange, { isHeld: status === "ON" });
}

/** Of the very version that was asked for or is there now: the next one may have come since. */
async function changeLock(options: S3Options, exchange: S3Exchange, attributes: Lock): Promise<void> {
  const id = versionIn(versionIdOf(await recordAsked(options, exchange)));
  if (id.type === "marker") throw noSuchVersion();
  const name = soughtNameOf(exchange);
  const asked = { ...askedOnce(exchange, { name, verb: "edit", said: attributes }), name, id };
  if ((await options.depot.versions.s3.edit({ ...asked, mayShorten: mayShorten(exchange), attributes })) === undefined)
    throw noSuchVersion();
  sendNothing(exchange, 200);
}
