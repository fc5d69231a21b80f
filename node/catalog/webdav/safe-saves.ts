/**
 * Keeps a document's history whole when a program saves it by renaming. Word, for example, does this:
 *
 *   PUT ~WRD1.tmp    MOVE plan.docx to ~WRL2.tmp    MOVE ~WRD1.tmp to plan.docx    DELETE ~WRL2.tmp
 *
 * A file takes its history along when it is moved, so each save would put the whole history into the trash as
 * `~WRL2.tmp`. Instead, the deletion takes back the first move: the old content becomes a replaced version of
 * `plan.docx`, as after a plain upload. Programs choose all sorts of temporary names, so only the steps identify a save.
 */

import { rulesOfClient } from "../folders/read-folders.ts";
import { originOf } from "../model/record-updates.ts";
import type { ClientRecord, FileRecord } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { readFile } from "../tables/read-rows.ts";
import { historyPeriodMs, readEvent } from "../versions/history-entries.ts";
import { asNoncurrent, changeEvent, type NameChange, retireVersion } from "../versions/write-history.ts";
import { parentOf } from "./dav-locks.ts";

/** The longest time from a save's first move to its deletion. */
const maxSaveMs = 60_000;
/** The longest time from the creation of the temporary file to its move, which includes the upload. */
const maxDraftMs = 600_000;

/**
 * Deletes `backup`, the renamed old content (`~WRL2.tmp` above), as the last step of a save. Returns false, and changes
 * nothing, if the deletion is no such step.
 */
export function finishSave(
  draft: Draft,
  deletion: NameChange & { readonly client: ClientRecord | undefined },
  backup: FileRecord,
): boolean {
  if (backup.movedFrom === undefined) return false;
  const { clientId, client, time } = deletion;
  const { name, position } = backup.movedFrom;
  const saved = readFile(draft, clientId, name);
  const move = saved && readEvent(draft, clientId, name, { type: "moved", position });
  if (move?.type !== "moved" || saved === undefined || time.at - move.at > maxSaveMs) return false;
  // The old content must be in the document's folder, or in one such as `plan.txt.sb-1a2b/`, where macOS puts it.
  if (parentOf(backup.name) !== parentOf(name) && !backup.name.startsWith(`${name}.sb-`)) return false;
  const rules = rulesOfClient(draft, client, name);
  const hasS3Versions = (rules.s3Versions ?? deletion.rules.s3Versions) !== undefined;
  if (hasS3Versions || historyPeriodMs(rules, {}) < historyPeriodMs(deletion.rules, {})) return false;
  const { since, namedAt, movedFrom, author } = move;
  const origin = { version: position, at: since };
  const beforeMove = { ...backup, name, origin, modifiedAt: since, namedAt, movedFrom, author };
  const replacement = { ...deletion, name, rules, time: { at: originOf(saved).at } };
  changeEvent(draft, move, undefined);
  retireVersion(draft, replacement, backup, asNoncurrent(replacement, beforeMove, "replaced"));
  // The document gets its old `namedAt` back. Once the old content is evicted, only that time tells a revert that the
  // name had a file before the save, and that the revert must not delete the document.
  draft.changeFile(saved, { ...saved, namedAt, ...(isFromDraft(draft, saved) && { movedFrom: undefined }) });
  return true;
}

/**
 * Whether the file got its name from a temporary one, and so has no history elsewhere. `finishSave` then treats the
 * file as uploaded under its present name. Without that, the next rename of the document would take along only the
 * history since this save.
 */
function isFromDraft(draft: Draft, { clientId, movedFrom }: FileRecord): boolean {
  const move = movedFrom && readEvent(draft, clientId, movedFrom.name, { type: "moved", position: movedFrom.position });
  return move?.type === "moved" && move.movedFrom === undefined && move.at - (move.namedAt ?? 0) <= maxDraftMs;
}
