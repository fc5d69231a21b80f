/**
 * The S3 operations that get and put a bucket's Object Lock configuration: whether objects can be locked, and their
 * default retention. `../object/retention.ts` handles the locks of individual objects.
 */

import type { DefaultRetention } from "../../../../catalog/tables/rules.ts";
import { requireChangeRules } from "../../auth/rights.ts";
import { S3Error } from "../../errors.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { eventHoldAdvice, lockRules, parseLockMode } from "../../object/lock.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import { readDocument } from "../../xml/read-document.ts";
import { documentShape, group, type Parsed, text, unsupported } from "../../xml/shape.ts";
import type { XmlFields } from "../../xml/writer.ts";
import { changeVersioning } from "./versioning.ts";

const dayMs = 86_400_000;
/** A mean year is not a whole number of days, so `Years` and `Days` both round-trip. */
const yearMs = 365.2425 * dayMs;
const maxYears = 100;

export const lockDocument = documentShape("ObjectLockConfiguration", {
  ObjectLockEnabled: text(),
  Rule: group({
    DefaultRetention: group({
      Mode: text(),
      Days: text(),
      Years: text(),
      DefaultEventHold: unsupported(eventHoldAdvice),
    }),
  }),
});

/** GetObjectLockConfiguration */
export async function getBucketLock(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { hasLocks, retention } = lockRules(options, exchange);
  if (hasLocks !== true)
    throw new S3Error(
      "ObjectLockConfigurationNotFoundError",
      "Object Lock configuration does not exist for this bucket",
      { BucketName: exchange.bucket },
    );
  const Rule = retention && { DefaultRetention: { Mode: retention.mode.toUpperCase(), ...periodOf(retention) } };
  sendXml(exchange, "ObjectLockConfiguration", { ObjectLockEnabled: "Enabled", Rule });
}

function periodOf({ forMs }: DefaultRetention): XmlFields {
  return forMs % yearMs === 0 ? { Years: forMs / yearMs } : { Days: Math.ceil(forMs / dayMs) };
}

/**
 * PutObjectLockConfiguration. Object Lock cannot be disabled once it is enabled; only the default retention can be
 * removed.
 */
export async function putBucketLock(options: S3Options, exchange: S3Exchange): Promise<void> {
  const document = await readDocument(options, exchange, lockDocument, requireChangeRules);
  if (document.ObjectLockEnabled !== "Enabled") throw new S3Error("MalformedXML", "ObjectLockEnabled must be Enabled");
  const retention = parseDefaultRetention(document);
  if (!(await changeVersioning(options, exchange, { hasLocks: true, retention: retention ?? null })))
    throw new S3Error(
      "InvalidBucketState",
      "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration",
    );
  sendEmpty(exchange, 200);
}

/**
 * Returns undefined if the document sets no default retention.
 * @throws {S3Error} `MalformedXML`, `InvalidRetentionPeriod`
 */
export function parseDefaultRetention({ Rule }: Parsed<typeof lockDocument>): DefaultRetention | undefined {
  if (Rule?.DefaultRetention === undefined) return undefined;
  const { Mode, Days: days, Years: years } = Rule.DefaultRetention;
  const mode = parseLockMode(Mode);
  if (mode === undefined || (days === undefined) === (years === undefined))
    throw new S3Error(
      "MalformedXML",
      "DefaultRetention needs a Mode (GOVERNANCE or COMPLIANCE) and either Days or Years",
    );
  const count = Number(days ?? years);
  if (!Number.isInteger(count)) throw new S3Error("MalformedXML", "Days and Years must be integers");
  const forMs = count * (days === undefined ? yearMs : dayMs);
  if (count < 1 || forMs > maxYears * yearMs)
    throw new S3Error("InvalidRetentionPeriod", `Default retention period must be from 1 day to ${maxYears} years`);
  return { mode, forMs };
}
