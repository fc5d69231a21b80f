/** What *Delete* and *Replace* say where there is no trash: which names would be lost, and an offer to turn it on first. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import type { FolderRulesJson } from "../../../client/index.ts";
import { Choice } from "../../components/form-fields.tsx";
import { list } from "../../format.ts";
import { may } from "../../state/access/own-key.ts";
import { restorableDays } from "../../state/files/restorable-days.ts";
import { foldersLackingTrash, turnOnTrash } from "../../state/files/trash-period.ts";
import { client } from "../../state/session.ts";
import { text } from "../../text/text.ts";
import { NameList } from "./name-list.tsx";
import { useOfferedPeriod } from "./trash-box.tsx";

const maxFoldersNamed = 3;

/** The caller shows `warning`, and awaits `prepare` before it deletes or replaces anything. */
export function useLossWarning(names: readonly string[], rules: readonly FolderRulesJson[] | undefined) {
  const [isTicked, setTicked] = useState(false);
  const { deposits } = text.value;
  const strings = text.value.actions.buckets;
  const lost = names.filter((name) => restorableDays([{ name }], rules) === 0);
  const folders = foldersLackingTrash(lost, rules ?? [], (folder) => may("configure", folder));
  const offeredPeriod = useOfferedPeriod(folders) ?? "…";
  const named = folders.slice(0, maxFoldersNamed).map(escapeUnprintable);
  if (folders.length > named.length) named.push(deposits.others(folders.length - named.length));
  const where = folders.length > maxFoldersNamed ? named.join(", ") : list(named);
  const warning = lost.length > 0 && (
    <>
      <NameList names={lost} />
      {folders.length > 0 && (
        <Choice
          label={strings.turnOn(folders.includes("") ? strings.everywhere : where, offeredPeriod)}
          checked={isTicked}
          onChange={({ currentTarget }) => setTicked(currentTarget.checked)}
        />
      )}
    </>
  );
  const prepare = async () => {
    const api = client.peek();
    if (isTicked && api !== undefined) await turnOnTrash(api, folders, true);
  };
  return { warning, isTurningOn: isTicked && folders.length > 0, prepare };
}
