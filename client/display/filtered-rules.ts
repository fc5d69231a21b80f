/** Describes the lifecycle rules that delete by tag, size, date or number of versions, for the command line and the console. */

import type { FilteredRuleJson, FolderRulesJson } from "../wire/rules.ts";
import { ageText } from "./format.ts";
import { escapeUnprintable } from "./invisible-characters.ts";
import { sizeText } from "./sizes.ts";

const en = {
  title: "S3 lifecycle rules that also delete",
  hint: "Change them in the bucket's settings in the console, or with an S3 client, such as mc ilm rule.",
  files: "deletes files",
  versions: "deletes S3 versions",
  tagged: (tags: string) => `tagged ${tags}`,
  largerThan: (size: string) => `larger than ${size}`,
  smallerThan: (size: string) => `smaller than ${size}`,
  after: (age: string) => `after ${age}`,
  onDate: (day: string) => `from ${day} on`,
  keepsNewest: (count: number) => `except the newest ${count} of each name`,
  whileAmongNewest: (count: number) => `while among the newest ${count}`,
  atMostUntil: "at most until",
  atDestination: (rule: string) => `a lifecycle rule applies at the new name: ${rule}`,
};

const pt: typeof en = {
  title: "Regras de ciclo de vida do S3 que também excluem",
  hint: "Altere-as nas configurações do bucket no console, ou com um cliente S3, como mc ilm rule.",
  files: "exclui arquivos",
  versions: "exclui versões do S3",
  tagged: (tags) => `com a tag ${tags}`,
  largerThan: (size) => `maiores que ${size}`,
  smallerThan: (size) => `menores que ${size}`,
  after: (age) => `após ${age}`,
  onDate: (day) => `a partir de ${day}`,
  keepsNewest: (count) => `exceto ${count === 1 ? "a mais recente" : `as ${count} mais recentes`} de cada nome`,
  whileAmongNewest: (count) =>
    `enquanto ${count === 1 ? "for a mais recente" : `estiver entre as ${count} mais recentes`}`,
  atMostUntil: "no máximo até",
  atDestination: (rule) => `uma regra de ciclo de vida vale para o novo nome: ${rule}`,
};

export function filteredRuleLabels(locale: string): typeof en {
  return locale.startsWith("pt") ? pt : en;
}

export interface PlacedRule extends FilteredRuleJson {
  readonly folder: string;
}

/** `folders` must come from `rules.overview`. */
export function filteredRulesIn(folders: readonly FolderRulesJson[]): readonly PlacedRule[] {
  return folders.flatMap(({ folder, filtered = [] }) => filtered.map((rule) => ({ folder, ...rule })));
}

/** The rules that may reach a file, or some file of a folder. */
export function filteredRulesAround(folders: readonly FolderRulesJson[], name: string): readonly PlacedRule[] {
  const isFolder = name === "" || name.endsWith("/");
  return filteredRulesIn(
    folders.filter(({ folder }) => name.startsWith(folder) || (isFolder && folder.startsWith(name))),
  );
}

/** `logs/: deletes files tagged kind=debug, after 7 d (debug-logs)` */
export function describeFilteredRule(rule: PlacedRule, locale: string): string {
  const labels = filteredRuleLabels(locale);
  const { tags, largerThanBytes, smallerThanBytes, afterDays, onDate, keepsNewest } = rule;
  const pairs = Object.entries(tags ?? {}).map(([key, value]) => `${key}=${value}`);
  const conditions = [
    pairs.length > 0 && labels.tagged(pairs.join(" & ")),
    largerThanBytes !== undefined && labels.largerThan(sizeText(largerThanBytes, locale)),
    smallerThanBytes !== undefined && labels.smallerThan(sizeText(smallerThanBytes, locale)),
    afterDays !== undefined && labels.after(ageText(afterDays * 86_400)),
    onDate !== undefined && labels.onDate(onDate),
    keepsNewest !== undefined && labels.keepsNewest(keepsNewest),
  ].filter((text) => text !== false);
  return escapeUnprintable(`${rule.folder}: ${labels[rule.deletes]} ${conditions.join(", ")} (${rule.id})`);
}
