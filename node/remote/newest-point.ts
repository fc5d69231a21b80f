/**
 * The text of a standby's `newest-point` object. The lender reads it, so it has no names and no counts:
 *
 *   2027-01-02T05:52:00.000Z
 *   2027-01-02 05:52:00.000Z (lacks files)
 *
 * A lender of release 0.9 passes the whole text to `Date`, which skips a remark only if the time has no `T`.
 */

export interface NewestPoint {
  readonly at: Date;
  readonly lacksFiles: boolean;
}

const remark = " (lacks files)";

export function encodeNewestPoint({ at, lacksFiles }: NewestPoint): Buffer {
  return Buffer.from(lacksFiles ? at.toISOString().replace("T", " ") + remark : at.toISOString());
}

export function decodeNewestPoint(bytes: Uint8Array): NewestPoint | undefined {
  const text = Buffer.from(bytes).toString();
  const at = new Date(text);
  return Number.isNaN(at.getTime()) ? undefined : { at, lacksFiles: text.endsWith(remark) };
}
