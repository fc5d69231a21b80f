import { createHash } from "node:crypto";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { freeTransient } from "../../base/transient-buffers.ts";
import type { Reservation } from "../../maintenance/disk/space-budget.ts";
import type { UploadFile } from "../../storage/uploads/upload-file.ts";
import type { UploadPart } from "../../storage/uploads/upload-holder.ts";
import type { UploadRecord } from "../../storage/uploads/upload-record.ts";

/** The fields of a record that note the last activity. */
export type Activity = Pick<UploadRecord, "touchedAt" | "idleMs">;

export interface ReceiveOptions {
  readonly file: UploadFile;
  readonly part: UploadPart;
  readonly reservation: Reservation;
  readonly stop: AbortSignal;
  /** The activity to note when a part has ended. */
  readonly activity: () => Activity;
}

/**
 * Appends a part to the upload. The last byte of the file is returned instead of written. What arrived is durable at
 * the end, even after a broken connection or an abort of `stop`; a part with a checksum is kept only as a whole.
 * @throws {DepositoError} `checksum-mismatch`, `size-mismatch`, `not-enough-space`, `storage-failed`, and what the bytes end with.
 */
export async function receivePart({
  file,
  part,
  reservation,
  stop,
  activity,
}: ReceiveOptions): Promise<Uint8Array | undefined> {
  const { checksum } = part;
  const digest = checksum && createHash(checksum.algorithm);
  const { sizeBytes } = file.record.facts;
  let remainingBytes = sizeBytes - part.offset;
  let last: Uint8Array | undefined;
  try {
    for await (const chunk of untilAborted(part.bytes, stop)) {
      digest?.update(chunk);
      remainingBytes -= chunk.length;
      if (remainingBytes < 0)
        throw new DepositoError("size-mismatch", `the upload was to have ${sizeBytes} bytes; more came`);
      const written = remainingBytes === 0 && chunk.length > 0 ? chunk.subarray(0, -1) : chunk;
      if (written.length < chunk.length) last = Uint8Array.of(...chunk.subarray(-1));
      reservation.take(written.length);
      await file.write(written);
      freeTransient([chunk]);
      if (checksum === undefined) await file.checkpointIfDue();
    }
    if (stop.aborted && checksum !== undefined) {
      await file.rollBack();
      last = undefined; // it may have come, and what stood before it is forgotten
    } else verifyChecksum(checksum, digest?.digest("base64"));
  } catch (error) {
    if (hasCode(error, "storage-failed")) throw error;
    if (checksum !== undefined || hasCode(error, "size-mismatch")) await file.rollBack();
    await file.commit(activity());
    throw error;
  }
  await file.commit(activity());
  return last;
}

function verifyChecksum(checksum: UploadPart["checksum"], digest: string | undefined): void {
  if (checksum === undefined || checksum.digest === digest) return;
  const { algorithm, digest: stated } = checksum;
  throw new DepositoError("checksum-mismatch", `the part has ${algorithm} ${digest}, not ${stated}: send it again`);
}

/** The chunks until their end or an abort of `stop`, which does not wait for the next one. */
async function* untilAborted(chunks: AsyncIterable<Uint8Array>, stop: AbortSignal): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  let wake = (): void => undefined;
  stop.addEventListener("abort", () => wake(), { once: true });
  try {
    while (!stop.aborted) {
      const stopped = Promise.withResolvers<undefined>();
      wake = () => stopped.resolve(undefined);
      const next = await Promise.race([iterator.next(), stopped.promise]);
      if (next === undefined || next.done === true) return;
      yield next.value;
    }
  } finally {
    void iterator.return?.().catch(() => undefined); // its end matters no more
  }
}
