/**
 * Derives the events of a decided file command, for webhooks and for listeners. It reads nothing from the catalog, so a
 * node calls it only if somebody wants the events. They describe what S3 shows: hidden files, the trash, replica counts
 * and imports have none.
 */

import { isDeepStrictEqual } from "node:util";
import type { CommandOf, FileCommand } from "../commands/command-types.ts";
import { type FileName, isHidden, originalName } from "../model/names.ts";
import { originOf } from "../model/record-updates.ts";
import type { DeleteMarker, FileRecord } from "../model/types.ts";
import { hasReplica } from "../placement/remote-replica.ts";
import { type AccessKey, publicIdOf } from "../tables/access-keys.ts";
import { isS3Version } from "../versions/history-entries.ts";
import { markerIdOf, versionIdOf } from "../versions/s3-version-id.ts";
import type { EventName, FileEvent } from "./event.ts";

/** Undefined means that the entry did not exist before, or does not exist afterwards. */
export interface Change<Entry> {
  readonly before: Entry | undefined;
  readonly after: Entry | undefined;
}

/** A file command, with the records and delete markers that it changed, in that order. */
export interface DecidedChange {
  readonly command: FileCommand;
  /** Undefined for the client's own secret, and for a command without a key. */
  readonly key: AccessKey | undefined;
  readonly records: Change<FileRecord>[];
  readonly markers: Change<DeleteMarker>[];
}

type Subject = Pick<FileEvent, "name" | "file" | "record" | "versionId">;

export function eventsOf(change: DecidedChange): readonly FileEvent[] {
  const { command, key } = change;
  if ("imported" in command && command.imported !== undefined) return [];
  const { clientId, at, request, provenBy } = command;
  const principal = key === undefined ? provenBy && clientId : publicIdOf(key);
  return subjectsOf(change)
    .filter(({ file }) => !isHidden(file))
    .map(({ name, file, record, versionId }) => ({ name, clientId, file, at, record, versionId, principal, request }));
}

/**
 * The events as a listing of current files would show them. Mirrors ignore version ids, and take each `Delete` to mean
 * that the name is gone. So older versions have no events here, and a deletion that uncovers one is a copy, like a revert.
 */
export function currentEventsOf(change: DecidedChange): readonly FileEvent[] {
  return eventsOf(change).flatMap((event) => {
    const { file, record } = event;
    if (record !== undefined) return record.ended === undefined ? event : [];
    const last = change.records.findLast(({ before, after }) => (before?.name === file) !== (after?.name === file));
    if (last === undefined) return [];
    return last.after?.name === file ? { ...event, ...created("ObjectCreated:Copy", last.after) } : event;
  });
}

function subjectsOf(change: DecidedChange): readonly Subject[] {
  const { command, records, markers } = change;
  const target = (command.type === "edit" ? command.newName : undefined) ?? command.name;
  const { before, after } = records.findLast((each) => each.after?.name === target) ?? {};
  switch (command.type) {
    case "deposit":
      return after === undefined || isUnchanged(command, before, after) ? [] : [created(depositName(command), after)];
    case "edit":
    case "restore":
      if (after === undefined) return [];
      return before?.name === target
        ? editNames(command, before, after).map((name) => created(name, after))
        : [
            created("ObjectCreated:Copy", after),
            ...vacated(change, command.type === "edit" ? command.name : before?.name),
          ];
    case "remove": {
      const removed = records.find((each) => each.before?.name === target)?.before;
      const isVersion = removed?.ended !== undefined || (command.isPermanent === true && removed?.s3Version === "own");
      return isVersion ? destroyed(removed) : vacated(change, target);
    }
    case "remove-entry": {
      // As in S3, an older version that becomes current again has no event.
      const marker = markers[0]?.before;
      if (marker !== undefined) return isS3Version(marker) ? [ofMarker("ObjectRemoved:Delete", marker)] : [];
      return destroyed(records.find((each) => each.after === undefined)?.before);
    }
  }
}

function depositName({ completes, isRevert, via }: CommandOf<"deposit">): EventName {
  if (completes !== undefined) return "ObjectCreated:CompleteMultipartUpload";
  if (isRevert === true || via === "copy") return "ObjectCreated:Copy";
  return via === "form" ? "ObjectCreated:Post" : "ObjectCreated:Put";
}

/** Whether a deposit left the version as its readers had it, and changed at most its replicas. */
function isUnchanged(command: CommandOf<"deposit">, before: FileRecord | undefined, after: FileRecord): boolean {
  if (before === undefined || command.isNewVersion === true || !hasReplica(before)) return false;
  return (
    originOf(before).version === originOf(after).version &&
    before.contentType === after.contentType &&
    isDeepStrictEqual(before.attributes, after.attributes)
  );
}

const deleted: EventName = "ObjectRemoved:Delete";

/** S3 changes other metadata by copying an object onto itself, so such an edit is a copy. An ACL has no event. */
function editNames(command: FileCommand, before: FileRecord, after: FileRecord): readonly EventName[] {
  if (!isShown(after)) return [];
  const [old, now] = [before, after].map(({ contentType, attributes }) => {
    const { tags: _, retention: __, isHeld: ___, isPublic: ____, ...others } = attributes ?? {};
    return { contentType, ...others };
  });
  if ((command.type === "edit" && command.isNewVersion === true) || !isDeepStrictEqual(old, now))
    return ["ObjectCreated:Copy"];
  const differs = (field: "tags" | "retention" | "isHeld") =>
    !isDeepStrictEqual(before.attributes?.[field], after.attributes?.[field]);
  const names: EventName[] = [];
  if (differs("tags")) names.push(after.attributes?.tags ? "ObjectCreated:PutTagging" : "ObjectCreated:DeleteTagging");
  if (differs("retention")) names.push("ObjectCreated:PutRetention");
  if (differs("isHeld")) names.push("ObjectCreated:PutLegalHold");
  return names;
}

/** The event of a name that the command has left without a current file. */
function vacated({ records, markers }: DecidedChange, file: FileName | undefined): readonly Subject[] {
  const marker = markers.find(({ after }) => after !== undefined && after.name === file && isS3Version(after))?.after;
  if (marker !== undefined) return [ofMarker("ObjectRemoved:DeleteMarkerCreated", marker)];
  return file !== undefined && records.some(({ before }) => before?.name === file) ? [{ name: deleted, file }] : [];
}

function destroyed(record: FileRecord | undefined): readonly Subject[] {
  if (record === undefined || !isShown(record)) return [];
  return [{ name: deleted, file: originalName(record.name) ?? record.name, versionId: versionIdOf(record) }];
}

function created(name: EventName, record: FileRecord): Subject {
  const versionId = isS3Version(record) ? versionIdOf(record) : undefined;
  return { name, file: originalName(record.name) ?? record.name, record, versionId };
}

function ofMarker(name: EventName, marker: DeleteMarker): Subject {
  return { name, file: marker.name, versionId: markerIdOf(marker) };
}

function isShown(record: FileRecord): boolean {
  return record.ended === undefined || isS3Version(record);
}
