/**
 * The coordinator's side of assembly during an upload (`local-follower.ts`). A holder that fails, or that runs a
 * release without these calls, only makes the completion slower.
 */

import { asExpectedError, isFatalError } from "../../base/errors.ts";
import type { NodeId, Sha256 } from "../../base/ids.ts";
import { uploadOfPart } from "../../catalog/model/multipart-names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { presentNodes } from "../../catalog/placement/holders.ts";
import type { FollowedUpload, UploadFollower } from "../../peers/types.ts";
import { hashingHolder } from "../deposit/linked-copies.ts";
import type { ServiceOptions } from "../options.ts";

export interface AskFollowersOptions extends Pick<ServiceOptions, "self" | "peers" | "clock" | "logger"> {
  readonly follower: UploadFollower;
}

/** A part's response waits no longer for a holder that is behind, so that no client's time limit expires. */
export const maxPartDelayMs = 5000;

/** Tells the holders of a committed part about it, and waits for those that are too far behind. */
export async function announcePart(options: AskFollowersOptions, part: FileRecord, number: number): Promise<void> {
  const noted = presentNodes(part.holders).map((node) =>
    ask(options, node, (follower) => follower.notePart(uploadOf(part), number)),
  );
  const timeout = Promise.withResolvers<void>();
  const cancel = options.clock.after(maxPartDelayMs, timeout.resolve);
  await Promise.race([Promise.all(noted), timeout.promise]).finally(cancel);
}

/** The masked SHA-256 of the plaintext of encrypted parts, if a holder has assembled exactly these. */
export async function assembledSha256(
  options: AskFollowersOptions,
  parts: readonly FileRecord[],
): Promise<Sha256 | undefined> {
  const [first] = parts;
  const node = first && hashingHolder(first);
  if (first === undefined || node === undefined) return undefined;
  const partIds = parts.map(({ blob }) => blob.blobId);
  return await ask(options, node, (follower) => follower.maskedSha256(uploadOf(first), partIds));
}

async function ask<Result>(
  { self, follower, peers, logger }: AskFollowersOptions,
  node: NodeId,
  call: (follower: UploadFollower) => Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await call(node === self ? follower : peers.follower(node));
  } catch (error) {
    if (isFatalError(error)) throw error;
    logger.debug({ holder: node, err: asExpectedError(error) }, "a holder does not follow a multipart upload");
    return undefined;
  }
}

function uploadOf(part: FileRecord): FollowedUpload {
  return { clientId: part.clientId, name: uploadOfPart(part) };
}
