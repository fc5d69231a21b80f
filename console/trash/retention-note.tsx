/** Says for how long a folder keeps deleted and replaced files. If it keeps none, it leads to the setting. */

import { useState } from "preact/hooks";
import { ruleFor } from "../../client/display/folder-rules.ts";
import { useQuery } from "../components/async-hooks.ts";
import { period } from "../format.ts";
import { SettingsDialog } from "../rules/settings-dialog.tsx";
import { may } from "../state/access/own-key.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";

interface RetentionNoteProps {
  readonly folder: string;
  /** Called after the settings were open, because they decide what the page shows. */
  readonly onChange: () => void;
}

export function RetentionNote({ folder, onChange }: RetentionNoteProps) {
  const [isOpen, setOpen] = useState(false);
  const { data: rules } = useQuery(`${isOpen}`, async (signal) => await client.peek()?.rules.list({ signal }));
  const { retention: strings } = text.value.versions;
  if (rules === undefined) return null;
  const days = ruleFor(rules, folder, "keepVersionsDays")?.value ?? 0;
  const inside = rules.filter((each) => each.folder.startsWith(folder) && each.keepVersionsDays !== undefined);
  const hasExceptions = inside.some(({ keepVersionsDays }) => keepVersionsDays !== days);
  const isOff = days === 0 && !hasExceptions;
  const summary = days > 0 ? strings.kept(period(days)) : isOff ? strings.none : strings.some;
  const close = () => {
    setOpen(false);
    onChange();
  };
  return (
    <div class={isOff ? "history-note warning" : "history-note"}>
      <p>
        {summary} {days > 0 && hasExceptions && strings.exceptions}
      </p>
      {may("configure", folder) && (
        <button type="button" class={isOff ? "button" : "button quiet"} onClick={() => setOpen(true)}>
          {days === 0 ? strings.enable : strings.change}
        </button>
      )}
      {isOpen && <SettingsDialog folder={folder} initial="keepVersionsDays" onClose={close} />}
    </div>
  );
}
