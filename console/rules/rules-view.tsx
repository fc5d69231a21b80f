/** The Rules page: a table of every folder that has settings of its own. Each row opens the folder's settings. */

import { useState } from "preact/hooks";
import { filteredRulesAround } from "../../client/display/filtered-rules.ts";
import { ruleFor } from "../../client/display/folder-rules.ts";
import type { FolderRulesJson } from "../../client/index.ts";
import type { AllRules } from "../../client/rules-wire.ts";
import { ActionTable } from "../components/action-table.tsx";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { ChooseFolderDialog } from "../files/actions/choose-folder-dialog.tsx";
import { publicFolders } from "../state/files/public-folders.ts";
import { filesLink } from "../state/route.ts";
import { readSummary } from "../state/rules/folder-details.ts";
import { readSettings, rules } from "../state/rules/rules.ts";
import { effectiveRules, type SettingKind, settingKinds } from "../state/rules/settings.ts";
import { owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { describePublic, describeSource, folderName, publicSourceOf } from "./describe.ts";
import { FilteredRules } from "./filtered-rules.tsx";
import { SettingsDialog } from "./settings-dialog.tsx";
import { describeSetting } from "./summaries.ts";

/** The other kinds get a column only if some folder sets them. */
const mainKinds: readonly SettingKind[] = ["keepVersionsDays", "deleteAfterDays", "replicas"];

export function RulesView() {
  const { error } = useQuery(owner.value ?? "", readSettings);
  const [isChoosing, setChoosing] = useState(false);
  const [opened, setOpened] = useState<string>();
  const [visits, setVisits] = useState(0);
  const close = () => {
    setOpened(undefined);
    setVisits(visits + 1);
  };
  const { rules: strings, actions, loading } = text.value;
  const all = rules.value;
  return (
    <div class="rules">
      <div class="toolbar">
        <h1>{strings.title}</h1>
        <Button onClick={() => setChoosing(true)}>{actions.picker.title}</Button>
      </div>
      <p class={all?.canChange === false ? "read-only" : "dim"}>
        {all?.canChange === false ? strings.readOnly : strings.intro}
      </p>
      <ErrorMessage error={error} />
      {all === undefined && error === undefined && <p class="loading">{loading}</p>}
      {all !== undefined && <RulesTable all={all} visits={visits} onOpen={setOpened} />}
      {all !== undefined && <FilteredRules folders={all.folders} folder="" />}
      {isChoosing && (
        <ChooseFolderDialog action={strings.openSettings} onChoose={setOpened} onClose={() => setChoosing(false)} />
      )}
      {opened !== undefined && <SettingsDialog folder={opened} onClose={close} />}
    </div>
  );
}

interface TableProps {
  readonly all: AllRules;
  /** How often the settings panel was closed. It can change a summary without changing the rules. */
  readonly visits: number;
  readonly onOpen: (folder: string) => void;
}

function RulesTable({ all: { folders }, visits, onOpen }: TableProps) {
  const strings = text.value.rules;
  const kinds = settingKinds.filter(
    (kind) => mainKinds.includes(kind) || folders.some((own) => own[kind] !== undefined),
  );
  const published = publicFolders.value;
  const names = new Set(["", ...[...folders, ...(published ?? [])].map(({ folder }) => folder)]);
  const titles = [strings.folder, ...kinds.map((kind) => strings.kinds[kind].title)];
  return (
    <ActionTable label={strings.title} titles={published === undefined ? titles : [...titles, strings.publicAccess]}>
      {[...names].toSorted(new Intl.Collator().compare).map((folder) => (
        <tr key={folder}>
          <th scope="row">
            {/* The prefix of an S3 lifecycle rule need not be a folder. */}
            {/^$|\/$/.test(folder) ? <a href={filesLink(folder)}>{folderName(folder)}</a> : `${folderName(folder)}…`}
          </th>
          <RuleCells folders={folders} folder={folder} kinds={kinds} visits={visits} />
          {published !== undefined && (
            <Cell
              title={strings.publicAccess}
              value={describePublic(folder)}
              folder={folder}
              source={publicSourceOf(folder)}
            />
          )}
          <td class="act">
            <Button class="quiet" aria-label={strings.settingsOf(folderName(folder))} onClick={() => onOpen(folder)}>
              {strings.settings}
            </Button>
          </td>
        </tr>
      ))}
    </ActionTable>
  );
}

interface CellsProps extends Pick<TableProps, "visits"> {
  readonly folders: readonly FolderRulesJson[];
  readonly folder: string;
  readonly kinds: readonly SettingKind[];
}

function RuleCells({ folders, folder, kinds, visits }: CellsProps) {
  const enclosing = folders.filter((each) => folder.startsWith(each.folder));
  const effective = effectiveRules(enclosing, folder);
  // Subfolders have rows of their own, so only a filtered rule or a limit on idle time is worth a request.
  const filtered = filteredRulesAround(folders, folder);
  const needsSummary = filtered.length > 0 || kinds.includes("endUploadsAfterDays");
  const { data: summary, error } = useQuery(
    JSON.stringify([enclosing, filtered, needsSummary, visits]),
    async (signal) => (needsSummary ? await readSummary(folder, signal) : undefined),
  );
  return (
    <>
      {kinds.map((kind) => (
        <Cell
          key={kind}
          title={text.value.rules.kinds[kind].title}
          value={describeSetting(effective, kind, error === undefined ? summary : undefined).value}
          folder={folder}
          source={ruleFor(enclosing, folder, kind)?.folder}
        />
      ))}
    </>
  );
}

interface CellProps {
  readonly title: string;
  readonly value: string;
  readonly folder: string;
  /** The folder that sets the value. Undefined for a default. */
  readonly source: string | undefined;
}

function Cell({ title, value, folder, source }: CellProps) {
  return (
    <td data-title={title} class={source === folder ? "own" : "dim"}>
      {value}
      {source !== undefined && source !== folder && <small>{describeSource(folder, source)}</small>}
    </td>
  );
}
