/** Puts a folder's settings, and the effects of changing them, into the user's language. */

import { noRemote } from "../../client/base/remote-address.ts";
import { effectsOf, isRisky, type RuleEffect } from "../../client/display/folder-rules.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { publicPartOf } from "../../client/display/public-parts.ts";
import type { FolderRulesJson, RulesEdit, RulesPlanJson, VersioningPlan } from "../../client/index.ts";
import { period } from "../format.ts";
import { mayLackAllRightsIn } from "../state/access/own-key.ts";
import { publicCoverage, publicFolders } from "../state/files/public-folders.ts";
import { rules } from "../state/rules/rules.ts";
import { type Caution, maxDays, type SettingKind } from "../state/rules/settings.ts";
import { text } from "../text/text.ts";
import type { ReviewLine } from "./reviewed-form.tsx";

export function folderName(folder: string): string {
  return folder === "" ? text.value.rules.allFiles : escapeUnprintable(folder);
}

/** `effective` holds the rules that apply to a folder. */
export function describeValue(effective: FolderRulesJson, kind: SettingKind): string {
  const { values } = text.value.rules;
  const { replicas = rules.value?.defaultReplicas, later, remote = noRemote, lock } = effective;
  switch (kind) {
    case "keepVersionsDays":
      return describeHistory({ days: effective[kind] ?? 0 });
    case "deleteAfterDays":
    case "endUploadsAfterDays": {
      const days = effective[kind] ?? 0;
      return days === 0 ? values[kind].off : values[kind].on(period(days));
    }
    case "replicas":
      return replicas === undefined ? values.clusterDefault : values.replicas(replicas);
    case "later":
      return later === undefined ? values.later.off : values.later.on(later.replicas, period(later.afterDays));
    case "remote":
      return remote === noRemote ? values.remote.off : values.remote.on(remote);
    case "encryption":
      return values.encryption[(effective.encryption ?? rules.value?.defaultEncryption) === undefined ? "off" : "on"];
    case "lock":
      if (lock?.retention === undefined) return lock === undefined ? values.lock.off : values.lock.onRequest;
      return values.lock.on(period(Math.ceil(lock.retention.days)), lock.retention.mode);
  }
}

export function describeHistory({ days, keepsNewest }: VersioningPlan["history"]): string {
  const { versions } = text.value.rules.config;
  if (days === 0) return versions.none;
  if (keepsNewest === undefined) return days < maxDays ? period(days) : versions.all;
  return days < maxDays ? versions.atMost(versions.newest(keepsNewest), period(days)) : versions.newest(keepsNewest);
}

/** Says where a setting of `folder` comes from. `source` is the folder that sets it, if any does. */
export function describeSource(folder: string, source: string | undefined): string {
  const { sources } = text.value.rules;
  if (source === undefined) return sources.default;
  return source === folder ? sources.own : sources.inherited(folderName(source));
}

export function describePublic(folder: string): string {
  // The node's answer covers only the names on which the key has a right.
  const isAnswered = publicFolders.value !== undefined && !mayLackAllRightsIn(folder);
  return text.value.rules.values.public[publicCoverage(folder) ?? (isAnswered ? "none" : "hidden")];
}

/** The innermost published folder, this one or a parent, that makes any of `folder` public. */
export function publicSourceOf(folder: string): string | undefined {
  return publicFolders.value?.findLast(
    (each) => folder.startsWith(each.folder) && publicPartOf(each, folder) !== undefined,
  )?.folder;
}

export function describePlan(plan: RulesPlanJson | undefined, edit: RulesEdit): readonly ReviewLine[] {
  if (plan === undefined) return [];
  const strings = text.value.rules.effects;
  const lines = effectsOf(plan, edit).map(
    (effect): ReviewLine => ({
      line: describeEffect(effect),
      tone: isRisky(effect) ? "grave" : effect.type === "cold-rule" ? "caution" : undefined,
    }),
  );
  if (plan.files > 0 && edit.lock !== undefined) lines.push({ line: strings.locksStay(plan.files) });
  return lines.length > 0 ? lines : [{ line: strings.none(plan.files) }];
}

function describeEffect(effect: RuleEffect): string {
  const { effects } = text.value.rules;
  switch (effect.type) {
    case "delete-files":
    case "delete-versions":
    case "upload":
    case "return":
    case "only-on-remote":
      return effects[effect.type](effect.count, effect.bytes);
    case "shorten-versions":
    case "abort-uploads":
    case "keep-count":
      return effects[effect.type](effect.count);
    case "stay-plain":
      return effects[effect.type](effect.files, effect.versions);
    case "recount":
      return effects.recount(effect.count, effect.bytesToCopy, effect.bytesToFree);
    case "earlier-expiry":
      return effects[effect.type];
    case "cold-rule":
      return effects["cold-rule"](effect.remote);
  }
}

export function describeCaution(caution: Caution): string {
  const { cautions } = text.value.rules;
  if (caution.type !== "expiry") return cautions[caution.type];
  const { days, restorableDays } = caution;
  return cautions.expiry(period(days), restorableDays === 0 ? undefined : period(restorableDays));
}
