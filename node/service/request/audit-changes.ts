/** Translates a decided command into audit log entries, using the file names and version ids that clients see. */

import type { BlobId, Version } from "../../base/ids.ts";
import { isFileCommand } from "../../catalog/commands/command-layouts.ts";
import type { Command, CommandOf, FileCommand } from "../../catalog/commands/command-types.ts";
import { isHidden, originalName, versionInName } from "../../catalog/model/names.ts";
import { originOf } from "../../catalog/model/record-updates.ts";
import type { FileRecord, Outcome, RemovedEntry } from "../../catalog/model/types.ts";
import { publicIdOf } from "../../catalog/tables/access-keys.ts";
import { versionIdOf } from "../../catalog/versions/s3-version-id.ts";

/** Every value of `change` in the audit log. A test compares this list with the manual. */
export const auditChangeNames = [
  "deposit",
  "edit",
  "move",
  "restore",
  "delete",
  "delete-version",
  "delete-marker",
  "set-rules",
  "confirm-opt-out",
  "set-publication",
  "create-bucket",
  "set-bucket",
  "delete-bucket",
  "add-key",
  "edit-key",
  "remove-key",
  "edit-user",
  "promote-user",
  "demote-user",
  "set-policy",
  "remove-policy",
  "set-group",
  "remove-group",
  "start-encrypting",
  "stop-encrypting",
  "set-root-key",
  "set-store",
  "set-cluster-keys",
  "set-webhook",
  "remove-webhook",
  "pause-webhook",
  "resume-webhook",
  "add-notify-target",
  "remove-notify-target",
  "resume-heartbeat",
  "add-remote",
  "set-remote",
  "rotate-remote-key",
  "prune-remote",
  "forget-backups",
  "drain-remote",
  "give-up-remote",
  "add-mirror",
  "set-mirror",
  "promote-mirror",
  "force-promote-mirror",
  "remove-mirror",
  "empty-mirror",
  "add-node",
  "use-invitation",
] as const;

export interface AuditChange {
  readonly change: (typeof auditChangeNames)[number];
  readonly name?: string;
  /** The source or target name of a move. */
  readonly from?: string;
  readonly to?: string;
  /** The version as `deposito history` lists it. */
  readonly version?: Version | undefined;
  /** The S3 version id. */
  readonly versionId?: BlobId | undefined;
  readonly folder?: string;
  readonly keyId?: string;
  readonly policy?: string;
  readonly group?: string;
}

/**
 * `isCertain` is false if this node did not see the command's outcome, so the command may or may not have been applied.
 */
export type ChangeListener = (change: AuditChange, isCertain: boolean) => void;

/** A change, or a file that stayed unchanged, for work that no request reports. */
export type AuditLine =
  | ({ readonly outcome: "done" | "broken-off" } & AuditChange)
  | { readonly outcome: "refused"; readonly errorCode: string; readonly name: string };

/** The changes that the command made or, if its outcome is unknown, may have made. */
export function changesOf(command: Command, outcome: Outcome | undefined): readonly AuditChange[] {
  if (outcome?.type === "refused" || outcome?.type === "bytes-needed") return [];
  if (command.type === "batch") {
    const results = outcome?.type === "batch" ? outcome.results : [];
    return command.commands.flatMap((inner, at) => changesOf(inner, results[at]?.outcome));
  }
  return [...ownChanges(command, outcome), ...administratorChanges(command)];
}

function administratorChanges(command: Command): readonly AuditChange[] {
  if ((command.type !== "add-key" && command.type !== "edit-user") || command.isAdministrator === undefined) return [];
  return [{ change: command.isAdministrator ? "promote-user" : "demote-user", keyId: publicIdOf(command) }];
}

function ownChanges(command: Command, outcome: Outcome | undefined): readonly AuditChange[] {
  if (command.type === "remove-entry")
    return entryChanges(command, outcome?.type === "done" ? outcome.entries : undefined);
  if (command.type === "add-key" || command.type === "set-root-key")
    return [{ change: command.type, keyId: publicIdOf(command) }];
  if (command.type === "remove-key" || command.type === "edit-key" || command.type === "edit-user")
    return [{ change: command.type, keyId: command.keyId }];
  if (command.type === "set-policy" || command.type === "remove-policy")
    return [{ change: command.type, policy: command.policy }];
  if (command.type === "set-group" || command.type === "remove-group")
    return [{ change: command.type, group: command.group }];
  if (isFileCommand(command))
    return fileChanges(command, outcome !== undefined && "record" in outcome ? outcome.record : undefined);
  return command.type === "replace-rules" ? [{ change: "set-rules" }] : folderChanges(command);
}

function folderChanges(command: Command): readonly AuditChange[] {
  const { type } = command;
  if (type === "set-rules" || type === "set-publication") return [{ change: type, folder: command.folder }];
  if (type === "set-bucket-rules") return [{ change: "set-rules", folder: command.folder }];
  if (type !== "create-bucket" && type !== "set-bucket" && type !== "delete-bucket") return [];
  // Deleting a bucket takes two commands, and the first only prepares the deletion.
  if (type === "delete-bucket" && command.emptyAt === undefined) return [];
  // Removing a client uses the same command to delete the rules outside any bucket.
  if (command.folder === "") return [{ change: "set-rules", folder: "" }];
  // Reporting the bucket as `name` merges this change into the request's audit line, which names the bucket too.
  return [{ change: type, name: command.folder }];
}

function entryChanges(
  { name, entry }: CommandOf<"remove-entry">,
  entries: RemovedEntry | undefined,
): readonly AuditChange[] {
  if (entry.type === "moved") return [];
  const { removed, current } = entries ?? {};
  const change = entry.type === "marker" ? "delete-marker" : "delete-version";
  const deleted: AuditChange = { change, name, version: entry.position, versionId: ownIdOf(removed) };
  if (current === undefined) return [deleted];
  return [deleted, { change: "restore", name, version: originOf(current).version, versionId: ownIdOf(current) }];
}

function ownIdOf(record: FileRecord | undefined): BlobId | undefined {
  const id = record && versionIdOf(record);
  return id === "null" ? undefined : id;
}

function fileChanges(
  command: Exclude<FileCommand, { type: "remove-entry" }>,
  record: FileRecord | undefined,
): readonly AuditChange[] {
  const name = originalName(command.name) ?? command.name;
  // Clients do not see the parts of unfinished uploads as files.
  if (isHidden(name)) return [];
  const isNoncurrent = name !== command.name;
  const version = isNoncurrent ? versionInName(command.name) : record && originOf(record).version;
  const ids = { version, versionId: ownIdOf(record) };
  switch (command.type) {
    case "deposit":
      return [{ change: "deposit", name, ...ids }];
    case "remove":
      return isNoncurrent || command.isPermanent === true
        ? [{ change: "delete-version", name, version, versionId: command.blobId }]
        : [{ change: "delete", name }];
    case "restore":
      return [{ change: "restore", name, ...ids }];
    case "edit": {
      const { newName = command.name, replaces } = command;
      if (newName === command.name) return [{ change: "edit", name, ...ids }];
      const deleted = replaces === undefined ? [] : [{ change: "delete-version", name, versionId: replaces } as const];
      if (isNoncurrent) return [...deleted, { change: "restore", name, ...ids }];
      return [
        { change: "move", name, to: newName },
        { change: "move", name: newName, from: name, ...ids },
      ];
    }
  }
}
