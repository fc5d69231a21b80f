/** The fields for the rights of a key, user, group or policy: one row for each folder. */

import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { allows } from "../../client/base/rights.ts";
import { hasText } from "../../client/operations/lists.ts";
import { useQuery, useSettled } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import {
  allFiles,
  conflictOf,
  foldersOf,
  type Holder,
  isSubfolder,
  levelActions,
  levelOf,
  levels,
  type RightRow,
  withNewRow,
} from "../state/access/rights-draft.ts";
import { readSubfolders } from "../state/files/folders.ts";
import { text } from "../text/text.ts";
import { actionsText, scopeText } from "./rights-list.tsx";

const maxSuggestions = 200;

interface RightsFieldsProps {
  readonly rows: readonly RightRow[];
  readonly holder: Holder;
  readonly onChange: (rows: readonly RightRow[]) => void;
}

export function RightsFields({ rows, holder, onChange }: RightsFieldsProps) {
  const { users: strings, policies } = text.value.access;
  const { rights, denied } = foldersOf(rows);
  const deniedSubfolders = denied.filter(isSubfolder);
  // Rights that were saved elsewhere must not block a change of the form's other fields.
  const isEdited = useRef(rows).current !== rows;
  const conflictText = (row: RightRow): string => {
    const conflict = isEdited ? conflictOf(row, rows, holder) : undefined;
    if (conflict === undefined) return "";
    return "prefix" in conflict
      ? strings.conflicts[conflict.type](scopeText(conflict.prefix))
      : strings.conflicts[conflict.type];
  };
  const helpId = useId();
  const element = useRef<HTMLFieldSetElement>(null);
  const addButton = useRef<HTMLButtonElement>(null);
  const shownRows = useRef(rows.length);
  // The focus moves into a new row, and does not vanish with a removed one.
  useLayoutEffect(() => {
    if (rows.length > shownRows.current) [...(element.current?.querySelectorAll("input") ?? [])].at(-1)?.focus();
    if (rows.length < shownRows.current) addButton.current?.focus();
    shownRows.current = rows.length;
  }, [rows.length]);
  return (
    <fieldset ref={element} class="fields field-group">
      <legend>{strings.rights}</legend>
      <p id={helpId} class="dim">
        {strings.rightsHelp}
      </p>
      {rows.map((row, index) => (
        <Row
          key={row.id}
          row={row}
          conflict={conflictText(row)}
          position={index + 1}
          helpId={helpId}
          onChange={(changed) => onChange(rows.with(index, changed))}
          onRemove={() => onChange(rows.toSpliced(index, 1))}
        />
      ))}
      <div role="status">
        {deniedSubfolders.some((prefix) => allows(rights, "configure", prefix)) && (
          <p class="caution">{policies.rulesAreDenied}</p>
        )}
      </div>
      <button ref={addButton} type="button" class="button" onClick={() => onChange(withNewRow(rows))}>
        {strings.addFolder}
      </button>
    </fieldset>
  );
}

interface RowProps {
  readonly row: RightRow;
  /** Unless it is empty, the form cannot be submitted. */
  readonly conflict: string;
  readonly position: number;
  readonly helpId: string;
  readonly onChange: (row: RightRow) => void;
  readonly onRemove: () => void;
}

function Row({ row, conflict, position, helpId, onChange, onRemove }: RowProps) {
  const { access } = text.value;
  const { users: strings } = access;
  const listId = useId();
  const parent = row.folder.slice(0, row.folder.lastIndexOf("/") + 1).replace(/^\/+/, "");
  // Suggestions are optional: a right may be for a folder that does not exist yet.
  const search = useSettled(parent === "" ? row.folder : "");
  const { data: folders = [] } = useQuery(JSON.stringify([parent, search]), (signal) =>
    readSubfolders(parent, search, signal),
  );
  const custom = row.saved !== undefined && levelOf(row.saved.actions) === undefined ? row.saved.actions : undefined;
  const choose = (value: string) => {
    const level = levels.find((each) => each === value);
    onChange({ ...row, actions: level === undefined ? (custom ?? []) : levelActions[level] });
  };
  return (
    <div class="right-row">
      <input
        required
        list={listId}
        value={row.folder}
        placeholder={access.folder}
        autocomplete="off"
        spellcheck={false}
        autocapitalize="none"
        aria-label={`${access.folder} ${position}`}
        aria-describedby={helpId}
        onInput={({ currentTarget }) => onChange({ ...row, folder: currentTarget.value })}
      />
      <datalist id={listId}>
        {folders
          .filter(({ name }) => folders.length <= maxSuggestions || hasText([name], row.folder))
          .slice(0, maxSuggestions)
          .map(({ name }) => (
            <option key={name} value={name} />
          ))}
        {parent === "" && <option value={allFiles} label={access.allFiles} />}
      </datalist>
      <select
        ref={(select) => select?.setCustomValidity(conflict)}
        value={levelOf(row.actions) ?? "custom"}
        aria-label={`${strings.rights} ${position}`}
        onChange={({ currentTarget }) => choose(currentTarget.value)}
      >
        {custom !== undefined && <option value="custom">{actionsText(custom)}</option>}
        {levels.map((level) => (
          <option key={level} value={level}>
            {actionsText(levelActions[level])}
          </option>
        ))}
      </select>
      <Button class="quiet square" aria-label={strings.removeRow(position)} onClick={onRemove}>
        <Icon name="close" />
      </Button>
      {conflict !== "" && (
        <p class="problem" role="alert">
          {conflict}
        </p>
      )}
    </div>
  );
}
