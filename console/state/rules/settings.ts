/** Works out a folder's settings from the client's rules: each value, where it comes from, and what to warn of. */

import { noRemote } from "../../../client/base/remote-address.ts";
import { type RemovableKind, removableKinds, ruleFor } from "../../../client/display/folder-rules.ts";
import type { FolderRulesJson, RulesEdit } from "../../../client/index.ts";

export const settingKinds = [
  "keepVersionsDays",
  "deleteAfterDays",
  "replicas",
  "later",
  "remote",
  "endUploadsAfterDays",
  "encryption",
  "lock",
] as const;
export type SettingKind = (typeof settingKinds)[number];

/** The longest period that a rule can have. */
export const maxDays = 36_500;

/** Whether the rule is absent, or does the same as no rule. */
export function isOff(value: FolderRulesJson[SettingKind]): boolean {
  return value === undefined || value === 0 || value === noRemote;
}

/** The rules that apply to a folder, as if it set all of them itself. */
export function effectiveRules(folders: readonly FolderRulesJson[], folder: string): FolderRulesJson {
  const enclosing = folders.filter((rules) => folder.startsWith(rules.folder));
  return { folder, ...Object.fromEntries(settingKinds.map((kind) => [kind, ruleFor(enclosing, folder, kind)?.value])) };
}

/** The rules as they would be after `edit`. */
export function withEdit(folders: readonly FolderRulesJson[], edit: RulesEdit): readonly FolderRulesJson[] {
  const { folder } = edit;
  const fields = Object.entries({ ...folders.find((rules) => rules.folder === folder), ...edit });
  const own: FolderRulesJson = { folder, ...Object.fromEntries(fields.filter(([, value]) => value !== null)) };
  const isVersioned = own.versioned === true || own.lock !== undefined;
  return [
    ...folders.filter((rules) => rules.folder !== folder),
    isVersioned ? { keepVersionsDays: maxDays, ...own } : own,
  ];
}

/** The kinds of rules that the folder sets itself and can give up. */
export function ownKinds(folders: readonly FolderRulesJson[], folder: string): readonly RemovableKind[] {
  const own = folders.find((rules) => rules.folder === folder);
  const isImplied = (kind: RemovableKind) =>
    kind === "keepVersionsDays" && own?.versioned === true && own[kind] === maxDays;
  return [...removableKinds, "encryption" as const].filter((kind) => own?.[kind] !== undefined && !isImplied(kind));
}

/** The subfolders that set this kind of rule themselves, so that the folder's setting does not reach them. */
export function exceptionsIn(folders: readonly FolderRulesJson[], folder: string, kind: SettingKind): string[] {
  const inner = folders.filter((rules) => rules.folder !== folder && rules.folder.startsWith(folder));
  return inner.flatMap((rules) => (rules[kind] === undefined ? [] : rules.folder)).toSorted();
}

/** Only a top-level folder, which is an S3 bucket, can turn on a lock. */
export function isLockable(folder: string): boolean {
  return /^[^/]+\/$/.test(folder);
}

/** What a change means from now on. A dry run cannot tell, because it counts only what would happen at once. */
export type Caution =
  | { readonly type: "expiry"; readonly days: number; readonly restorableDays: number }
  | {
      readonly type:
        | "no-history"
        | "encryption"
        | "no-encryption"
        | "one-replica"
        | "lock-stays"
        | "governance"
        | "compliance";
    };

export function cautionsOf(
  folders: readonly FolderRulesJson[],
  edit: RulesEdit,
  { encryptsAll = false, hasBackup = false }: { readonly encryptsAll?: boolean; readonly hasBackup?: boolean } = {},
): readonly Caution[] {
  const before = effectiveRules(folders, edit.folder);
  const after = effectiveRules(withEdit(folders, edit), edit.folder);
  const isChanged = (kind: SettingKind) => JSON.stringify(before[kind]) !== JSON.stringify(after[kind]);
  const { deleteAfterDays: days = 0, keepVersionsDays: restorableDays = 0, replicas, later, remote, lock } = after;
  const cautions: Caution[] = [];
  if (isChanged("deleteAfterDays") && days > 0) cautions.push({ type: "expiry", days, restorableDays });
  if (isChanged("keepVersionsDays") && restorableDays === 0) cautions.push({ type: "no-history" });
  // With a remote, the dry run reports where the only replica would be.
  const isRecounted = isChanged("replicas") || isChanged("later") || isChanged("remote");
  const isOnlyOnNodes = remote === undefined ? !hasBackup : isOff(remote);
  if (isRecounted && (replicas === 1 || later?.replicas === 1) && isOnlyOnNodes) cautions.push({ type: "one-replica" });
  if (!encryptsAll && isOff(before.encryption) !== isOff(after.encryption))
    cautions.push({ type: isOff(after.encryption) ? "no-encryption" : "encryption" });
  if (lock !== undefined && before.lock === undefined) cautions.push({ type: "lock-stays" });
  if (isChanged("lock") && lock?.retention !== undefined) cautions.push({ type: lock.retention.mode });
  return cautions;
}

/** Whether no later change of the settings takes back what the caution describes. */
export function isIrreversible({ type }: Caution): boolean {
  return type === "lock-stays" || type === "compliance";
}
