/**
 * Reads the node's reports about folder rules, for the command line and the console: which rule applies to a name, and
 * what a dry run says that a change would do.
 */

import { noRemote } from "../base/remote-address.ts";
import type { PlainCountJson } from "../wire/plain-files.ts";
import type { FolderRulesJson, RulesEdit, RulesPlanJson } from "../wire/rules.ts";

export type RuleKind = Exclude<keyof FolderRulesJson, "folder">;

export interface AppliedRule<Kind extends RuleKind> {
  readonly value: NonNullable<FolderRulesJson[Kind]>;
  /** The folder that sets the rule. */
  readonly folder: string;
}

/** Returns the rule of this kind for a file or a folder: that of the innermost folder that sets one. */
export function ruleFor<Kind extends RuleKind>(
  folders: readonly FolderRulesJson[],
  name: string,
  kind: Kind,
): AppliedRule<Kind> | undefined {
  let found: AppliedRule<Kind> | undefined;
  for (const rules of folders) {
    const { folder } = rules;
    const value = rules[kind] ?? undefined;
    if (value !== undefined && name.startsWith(folder) && folder.length >= (found?.folder.length ?? 0))
      found = { value, folder };
  }
  return found;
}

/**
 * The remotes that hold a replica of some file among `names`. Such a file may have one replica more than there are
 * nodes, and with a count of 1 no node keeps it. A name that is empty or ends with `/` stands for all files below it.
 */
export function remotesOf(folders: readonly FolderRulesJson[], names: readonly string[]): readonly string[] {
  const withRemote = folders.filter(({ remote }) => remote !== undefined);
  const remotes = new Set<string | undefined>();
  for (const name of names) {
    remotes.add(ruleFor(withRemote, name, "remote")?.value);
    if (name === "" || name.endsWith("/"))
      for (const { folder, remote } of withRemote) if (folder.startsWith(name)) remotes.add(remote);
  }
  return [...remotes].filter((remote) => remote !== undefined).filter((remote) => remote !== noRemote);
}

/** One thing that a change of rules would do. `count` counts files, versions or uploads. */
export type RuleEffect =
  | {
      readonly type: "delete-files" | "delete-versions" | "upload" | "return" | "only-on-remote";
      readonly count: number;
      readonly bytes: number;
    }
  | { readonly type: "shorten-versions" | "abort-uploads" | "keep-count"; readonly count: number }
  | { readonly type: "recount"; readonly count: number; readonly bytesToCopy: number; readonly bytesToFree: number }
  /** Files and versions that exist already, and that the rule does not encrypt. */
  | ({ readonly type: "stay-plain" } & PlainCountJson)
  /** An enclosing folder's rule would take over, and delete files or uploads earlier from now on. */
  | { readonly type: "earlier-expiry" }
  /** Files with one replica would have it on this remote, now or later. */
  | { readonly type: "cold-rule"; readonly remote: string };

/** Lists what the dry run of `edit` found, deletions first. */
export function effectsOf(plan: RulesPlanJson, edit: RulesEdit): readonly RuleEffect[] {
  const { deleted, versions, uploads, recounted, kept, remote } = plan;
  const { files, bytesToCopy, bytesToFree } = recounted;
  const effects: RuleEffect[] = [
    { type: "delete-files", count: deleted.files, bytes: deleted.bytes },
    { type: "delete-versions", count: versions.deleted, bytes: versions.bytes },
    { type: "shorten-versions", count: versions.shortened },
    { type: "abort-uploads", count: uploads },
  ];
  if (plan.expiresEarlier === true) effects.push({ type: "earlier-expiry" });
  effects.push({ type: "recount", count: files, bytesToCopy, bytesToFree }, { type: "keep-count", count: kept });
  if (remote !== undefined)
    effects.push(
      { type: "upload", count: remote.uploaded.files, bytes: remote.uploaded.bytes },
      { type: "return", count: remote.returned.files, bytes: remote.returned.bytes },
      { type: "only-on-remote", count: remote.onlyThere.files, bytes: remote.onlyThere.bytes },
    );
  if (edit.encryption && plan.plain) effects.push({ type: "stay-plain", ...plan.plain });
  if (remote?.coldOn !== undefined) effects.push({ type: "cold-rule", remote: remote.coldOn });
  return effects.filter((effect) => !("count" in effect) || effect.count > 0);
}

const riskyTypes: readonly RuleEffect["type"][] = [
  "delete-files",
  "delete-versions",
  "shorten-versions",
  "abort-uploads",
  "earlier-expiry",
  "only-on-remote",
];

/** Whether the effect deletes data or leaves it only on a remote, so that the user should confirm it. */
export function isRisky({ type }: RuleEffect): boolean {
  return riskyTypes.includes(type);
}

/** The edit to send once the user has accepted its dry run. */
export function acceptedEdit(edit: RulesEdit, { expiresEarlier }: RulesPlanJson): RulesEdit {
  return expiresEarlier === true ? { ...edit, acceptEarlierExpiry: true } : edit;
}

/** The kinds of rules that a folder gives up together. Encryption is turned off only by a request that names it. */
export const removableKinds = [
  "replicas",
  "later",
  "deleteAfterDays",
  "keepVersionsDays",
  "endUploadsAfterDays",
  "remote",
] as const;
export type RemovableKind = (typeof removableKinds)[number] | "encryption";

/** Returns the edit that removes these kinds of rules from a folder. */
export function removalOf(
  folders: readonly FolderRulesJson[],
  folder: string,
  kinds: readonly RemovableKind[] = removableKinds,
): RulesEdit {
  // A node from before remotes refuses the field.
  const hasRemote = folders.some((rules) => rules.folder === folder && rules.remote !== undefined);
  const fields = kinds.filter((kind) => kind !== "remote" || hasRemote);
  return { folder, ...Object.fromEntries(fields.map((field) => [field, null])) };
}

/** Adds the rules that the moved folders bring along. */
export function withArrivingRules(
  rules: readonly FolderRulesJson[],
  arriving: readonly (readonly [from: string, to: string])[],
): readonly FolderRulesJson[] {
  const brought = arriving.flatMap(([from, to]) =>
    rules
      .filter(({ folder }) => folder.startsWith(from))
      .map((rule) => ({ ...rule, folder: to + rule.folder.slice(from.length) })),
  );
  return [...rules, ...brought];
}
