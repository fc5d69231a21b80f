/** The document of a bucket's Object Lock configuration. */

import type { DefaultRetention } from "../../catalog/tables/rules.ts";
import { S3Error } from "../errors.ts";
import { eventHoldAdvice, parseLockMode } from "../object/lock.ts";
import { documentShape, group, type Parsed, text, unsupported } from "../xml/shape.ts";
import type { XmlFields } from "../xml/writer.ts";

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

export function periodOf({ forMs }: DefaultRetention): XmlFields {
  return forMs % yearMs === 0 ? { Years: forMs / yearMs } : { Days: Math.ceil(forMs / dayMs) };
}

/**
 * Returns undefined if the document sets no default retention.
 * @throws {S3Error} `MalformedXML`, `InvalidRetentionPeriod`
 */
export function parseDefaultRetention({
  ObjectLockEnabled,
  Rule,
}: Parsed<typeof lockDocument>): DefaultRetention | undefined {
  if (ObjectLockEnabled !== "Enabled") throw new S3Error("MalformedXML", "ObjectLockEnabled must be Enabled");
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
