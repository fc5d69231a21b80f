/** Converts a client's quota between bytes and the amount and unit of its form. */

import { parseSize } from "../../../client/display/typed-size.ts";
import type { ClientEntry } from "../../../client/index.ts";

export const quotaUnits = { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 } as const;
export type QuotaUnit = keyof typeof quotaUnits;

export interface QuotaFields {
  /** Empty for no quota. */
  readonly amount: string;
  readonly unit: QuotaUnit;
}

/** Chooses the largest unit that needs no rounding, so that saving an unchanged form keeps the quota. */
export function quotaFields(quotaBytes: number | null): QuotaFields {
  if (quotaBytes === null) return { amount: "", unit: "GiB" };
  const units = Object.keys(quotaUnits) as readonly QuotaUnit[];
  const unit = units.findLast((each) => quotaBytes % quotaUnits[each] === 0) ?? "B";
  return { amount: String(quotaBytes / quotaUnits[unit]), unit };
}

/** Returns null for no quota, and undefined if the amount is invalid. Accepts a decimal comma, as in `1,5`. */
export function parseQuota({ amount, unit }: QuotaFields): number | null | undefined {
  const typed = amount.trim();
  if (typed === "") return null;
  const quotaBytes = /\d$/.test(typed) ? (parseSize(`${typed} ${unit}`) ?? 0) : 0;
  return Number.isSafeInteger(quotaBytes) && quotaBytes > 0 ? quotaBytes : undefined;
}

/** The bytes that count towards the quota. */
export function usedQuota({ bytes, versionBytes = 0 }: Pick<ClientEntry, "bytes" | "versionBytes">): number {
  return bytes + versionBytes;
}
