/** The box that decides whether new top-level folders, or the destination of a merge, get a trash. */

import { defaultTrashDays } from "../../../client/base/bucket-names.ts";
import { ruleFor, withArrivingRules } from "../../../client/display/folder-rules.ts";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { rulesAround, topsOf } from "../../../client/operations/lists.ts";
import { useQuery } from "../../components/async-hooks.ts";
import { Choice } from "../../components/form-fields.tsx";
import { list, period } from "../../format.ts";
import { may } from "../../state/access/own-key.ts";
import type { Rename } from "../../state/files/batch.ts";
import { isBaseName, topFoldersOf } from "../../state/files/names.ts";
import { newTopFolders } from "../../state/files/top-folders.ts";
import { getsTrash, type TrashChoice, trashDaysFor } from "../../state/files/trash-period.ts";
import { client } from "../../state/session.ts";
import { text } from "../../text/text.ts";

interface TrashBoxProps {
  readonly folders: readonly string[];
  /** The moved folders that bring their rules along. */
  readonly arriving?: readonly Rename[];
  readonly choice: TrashChoice;
  readonly onChange: (choice: boolean) => void;
}

export function TrashBox({ folders, arriving = [], choice, onChange }: TrashBoxProps) {
  const names = [...topsOf([...folders, ...arriving.map(([from]) => from)])];
  const { data: present } = useQuery(JSON.stringify(names), async (signal) =>
    names.length === 0 || client.value === undefined
      ? undefined
      : (await rulesAround(client.value, names, { signal })).folders,
  );
  const rules = withArrivingRules(present ?? [], arriving);
  const daysOf = (folder: string) => ruleFor(rules, folder, "keepVersionsDays")?.value ?? 0;
  const lacking = folders.filter((folder) => daysOf(folder) === 0);
  const offered = lacking.filter((folder) => may("configure", folder));
  const offeredPeriod = useOfferedPeriod(offered) ?? period(defaultTrashDays);
  const strings = text.value.actions.buckets;
  const { retention } = text.value.versions;
  if (present === undefined) return null;
  const kept = folders.filter((folder) => daysOf(folder) > 0);
  const hasExceptions = rules.some(
    ({ folder, keepVersionsDays }) =>
      keepVersionsDays !== undefined && folders.some((top) => folder !== top && folder.startsWith(top)),
  );
  return (
    <>
      {kept.map((folder) => (
        <p key={folder} class="dim">
          {folders.length > 1 && <bdi>{escapeUnprintable(folder)}: </bdi>}
          {retention.kept(period(daysOf(folder)))}
        </p>
      ))}
      {offered.length < lacking.length && <p class="dim">{strings.noTrash}</p>}
      {offered.length > 0 && (
        <Choice
          label={strings.keep(offeredPeriod)}
          checked={offered.every((folder) => getsTrash(rules, folder, choice))}
          onChange={({ currentTarget }) => onChange(currentTarget.checked)}
        />
      )}
      {hasExceptions && <p class="dim">{retention.exceptions}</p>}
    </>
  );
}

/** The periods that turning on the trash would give these folders, in words. Undefined until the node has answered. */
export function useOfferedPeriod(folders: readonly string[]): string | undefined {
  // A name that is still being typed may be invalid.
  const valid = folders.filter((folder) => folder.split("/").slice(0, -1).every(isBaseName));
  const key = JSON.stringify(valid);
  const query = useQuery(key, async (signal) => {
    const api = client.peek();
    const days = new Set<number>();
    if (api !== undefined) for (const folder of valid) days.add(await trashDaysFor(api, folder, signal));
    return [...days];
  });
  const days = query.key === key && query.error === undefined ? (query.data ?? []) : [];
  return days.length === 0 ? undefined : list(days.map(period));
}

/** Returns the top-level folders that storing these names would create. */
export function useNewTopFolders(names: Iterable<string>): readonly string[] {
  const folders = topFoldersOf(names);
  const key = JSON.stringify(folders);
  const query = useQuery(key, async () => {
    const api = client.peek();
    return api && (await newTopFolders(api, folders));
  });
  return (query.key === key ? query.data : undefined) ?? [];
}
