/** The log's rules for a link that receives files: it counts what the link has received, and enforces the limit. */

import type { Command } from "../../commands/command-types.ts";
import { refuse } from "../../model/preconditions.ts";
import { contentOf } from "../../model/seal.ts";
import type { CatalogView, Outcome } from "../../model/types.ts";
import type { AccessKey } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { readFile } from "../../tables/read-rows.ts";

/** What a smaller file counts, so that the limit also bounds the number of files. */
const minCountedBytes = 4096;

/** What a file takes from a link's limit. */
export function countedBytesOf(sizeBytes: number): number {
  return Math.max(sizeBytes, minCountedBytes);
}

/** The size of the largest file that the link still takes, or 0 if it takes none. Other keys have no such limit. */
export function leftBytesOf(key: AccessKey | undefined): number {
  const leftBytes = (key?.link?.limitBytes ?? Number.POSITIVE_INFINITY) - (key?.receivedBytes ?? 0);
  return leftBytes < minCountedBytes ? 0 : leftBytes;
}

export function refuseOverLinkLimit(key: AccessKey | undefined, sizeBytes: number): Outcome | undefined {
  if (countedBytesOf(sizeBytes) <= leftBytesOf(key)) return undefined;
  return refuse("not-enough-space", "this file would exceed the limit of the link: ask for another link");
}

/** A name that has a file needs no space: the deposit is then refused, or restores the lost bytes of a counted file. */
export function refuseByLink(view: CatalogView, key: AccessKey | undefined, command: Command): Outcome | undefined {
  if (key?.link === undefined || command.type !== "deposit") return undefined;
  if (readFile(view, command.clientId, command.name) !== undefined) return undefined;
  return refuseOverLinkLimit(key, contentOf(command).sizeBytes);
}

/** The count never falls, so that moving the received files away does not let a link take more. */
export function countReceived(draft: Draft, key: AccessKey | undefined, outcome: Outcome): void {
  if (key?.link === undefined || outcome.type !== "deposited" || outcome.how !== "created") return;
  draft.putAccessKey({ ...key, receivedBytes: receivedWith(key, contentOf(outcome.record.blob).sizeBytes) });
}

function receivedWith({ receivedBytes = 0 }: AccessKey, sizeBytes: number): number {
  return receivedBytes + countedBytesOf(sizeBytes);
}
