/** The box that decides whether new top-level folders get a trash. */

import { ruleFor } from "../../../client/display/folder-rules.ts";
import { useQuery } from "../../components/async-hooks.ts";
import { period } from "../../format.ts";
import { may } from "../../state/access/own-key.ts";
import { topFoldersOf } from "../../state/files/names.ts";
import { newTopFolders } from "../../state/files/top-folders.ts";
import { defaultTrashDays, getsTrash, type TrashChoice } from "../../state/files/trash-period.ts";
import { client } from "../../state/session.ts";
import { text } from "../../text/text.ts";

interface TrashBoxProps {
  /** One of the new folders. They all inherit the same rules. Without one, there is no box. */
  readonly folder: string | undefined;
  readonly choice: TrashChoice;
  readonly onChange: (choice: boolean) => void;
}

export function TrashBox({ folder, choice, onChange }: TrashBoxProps) {
  const { data: rules = [] } = useQuery("rules", async (signal) => client.peek()?.rules.list({ signal }));
  const strings = text.value.actions.buckets;
  if (folder === undefined) return null;
  const days = ruleFor(rules, folder, "keepVersionsDays")?.value ?? 0;
  if (days > 0) return <p class="dim">{text.value.versions.retention.kept(period(days))}</p>;
  if (!may("configure", folder)) return <p class="dim">{strings.noTrash}</p>;
  return (
    <label class="choice">
      <input
        type="checkbox"
        checked={getsTrash(rules, folder, choice)}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
      <span>{strings.keep(period(defaultTrashDays))}</span>
    </label>
  );
}

/** Returns one of the top-level folders that storing these names would create. */
export function useNewTopFolder(names: Iterable<string>): string | undefined {
  const folders = topFoldersOf(names);
  const key = JSON.stringify(folders);
  const query = useQuery(key, async () => {
    const api = client.peek();
    return api && (await newTopFolders(api, folders));
  });
  return query.key === key ? query.data?.[0] : undefined;
}
