/**
 * Reserves the memory for an archive download, which a slow reader may keep for hours. While the caller's share of the
 * memory has room, a download reads many files ahead, which makes small files fast. Further downloads read only a few
 * ahead, so that many of them fit.
 */

import { asLong } from "../../../base/flow/fair-share-pool.ts";
import { memoryBudgets } from "../../../base/memory-budgets.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { continueAsLong } from "../../admission/request-queue.ts";
import type { ApiResponse, Exchange } from "../../exchange.ts";
import type { RouteOptions } from "../route.ts";
import { readAheadBytes } from "./archive-sender.ts";

const maxReadAhead = 32;
const minReadAhead = 2;

const readsFarAhead = new WeakSet<ApiResponse>();

/**
 * Admits the request as a long transfer, and reserves its memory. A request that sends a list of names also reserves
 * memory for that body, whose limit is `maxBodyBytes`.
 * @throws {DepositoError} as `continueAsLong`
 */
export async function reserveArchiveMemory(
  { largeRequests }: Pick<RouteOptions, "largeRequests">,
  { request: { headers }, response }: Exchange,
  grant: Grant,
  maxBodyBytes = 0,
): Promise<void> {
  await continueAsLong(response);
  const share = asLong(grant.share);
  // A link's guest reads far ahead only if there is twice the room, because a link may have a crowd of guests who all
  // want to start. A program fetches only a few batches at once, and wants speed.
  const wantedRoomBytes = (grant.isGuest ? 2 : 1) * memoryBudgets().maxReservationBytes;
  if (largeRequests.hasRoom(share, wantedRoomBytes)) readsFarAhead.add(response);
  const bodyBytes = Math.min(maxBodyBytes, Number(headers["content-length"] ?? maxBodyBytes));
  await largeRequests.acquire(share, response, readAheadOf({ response }) * readAheadBytes + 2 * bodyBytes);
}

/** How many files the download may read ahead, as `reserveArchiveMemory` has decided. */
export function readAheadOf({ response }: Pick<Exchange, "response">): number {
  return readsFarAhead.has(response) ? maxReadAhead : minReadAhead;
}
