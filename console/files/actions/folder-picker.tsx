/**
 * Lets the user choose a folder by opening it: a path to go up, and a list of subfolders to go down. The list is one
 * tab stop; the arrow keys move through it.
 */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useQuery, useSettled } from "../../components/async-hooks.ts";
import { Button } from "../../components/button.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { Icon } from "../../components/icon.tsx";
import { readSubfolders } from "../../state/files/folders.ts";
import { baseNameOf, parentOf } from "../../state/files/names.ts";
import { text } from "../../text/text.ts";
import { FileIcon } from "../list/file-icon.tsx";
import { folderLabel } from "./new-folder-dialog.tsx";

/** A shorter list needs no filter. */
const minFiltered = 20;
const maxShown = 200;

interface FolderPickerProps {
  /** The chosen folder. It is empty or ends with `/`. */
  readonly folder: string;
  readonly onChange: (folder: string) => void;
  /** Folders that are not offered. */
  readonly excluded?: ReadonlySet<string>;
  /** Without it, the picker has no *New folder* button. */
  readonly onNewFolder?: (() => void) | undefined;
}

export function FolderPicker({ folder, onChange, excluded, onNewFolder }: FolderPickerProps) {
  const list = useRef<HTMLFieldSetElement>(null);
  const [filter, setFilter] = useState("");
  const search = useSettled(folder === "" ? filter.trim() : "");
  const { key, data, error } = useQuery(JSON.stringify([folder, search]), (signal) =>
    readSubfolders(folder, search, signal),
  );
  // The last answer for this folder stays while the node searches.
  const isAnswered = key?.startsWith(`[${JSON.stringify(folder)},`) === true;
  useLayoutEffect(() => {
    setFilter("");
    // The button that opened the folder is gone.
    list.current?.focus();
  }, [folder]);
  const { actions, loading } = text.value;
  const strings = actions.picker;
  const isLoaded = isAnswered && error === undefined;
  const offered = isLoaded ? (data ?? []).filter(({ name }) => excluded?.has(name) !== true) : [];
  const wanted = filter.trim().toLowerCase();
  const matching = offered.filter(({ name }) => baseNameOf(name).toLowerCase().includes(wanted));
  return (
    <div class="folder-picker">
      <header>
        <Path folder={folder} onChange={onChange} />
        {onNewFolder !== undefined && (
          <Button class="quiet" onClick={onNewFolder}>
            <Icon name="new-folder" />
            {folder === "" ? actions.buckets.create : actions.newFolder.title}
          </Button>
        )}
      </header>
      {(offered.length >= minFiltered || filter + search !== "") && (
        <input
          type="search"
          aria-label={strings.filter}
          placeholder={strings.filter}
          value={filter}
          onInput={({ currentTarget }) => setFilter(currentTarget.value)}
          onKeyDown={(event) => event.key === "Enter" && event.preventDefault()} // Enter would submit the form
        />
      )}
      <fieldset
        ref={list}
        aria-label={strings.subfolders(folderLabel(folder))}
        tabIndex={0}
        autofocus
        onKeyDown={(event) => onListKey(event, () => onChange(parentOf(folder)))}
      >
        {matching.slice(0, maxShown).map(({ name }) => (
          <button key={name} type="button" tabIndex={-1} onClick={() => onChange(name)}>
            <FileIcon name={name} />
            <span>{folderLabel(name)}</span>
            <Icon name="right" />
          </button>
        ))}
        <p class="dim" role="status">
          {!isAnswered && loading}
          {isLoaded && matching.length === 0 && strings.none}
          {matching.length > maxShown && strings.truncated(maxShown)}
        </p>
        {isAnswered && <ErrorMessage error={error} />}
      </fieldset>
    </div>
  );
}

function Path({ folder, onChange }: Pick<FolderPickerProps, "folder" | "onChange">) {
  const ancestors: string[] = [];
  for (let name = folder; name !== ""; name = parentOf(name)) ancestors.unshift(parentOf(name));
  return (
    <nav aria-label={text.value.actions.picker.path}>
      {ancestors.map((name) => (
        <span key={name}>
          <button type="button" onClick={() => onChange(name)}>
            {folderLabel(name)}
          </button>
          <span class="dim"> / </span>
        </span>
      ))}
      <strong aria-current="location">{folderLabel(folder)}</strong>
    </nav>
  );
}

function onListKey(event: KeyboardEvent & { readonly currentTarget: HTMLElement }, goUp: () => void): void {
  const buttons = [...event.currentTarget.querySelectorAll("button")];
  const index = buttons.indexOf(event.target as HTMLButtonElement);
  const action = {
    ArrowDown: () => buttons[index + 1]?.focus(),
    ArrowUp: () => buttons[index - 1]?.focus(),
    Home: () => buttons[0]?.focus(),
    End: () => buttons.at(-1)?.focus(),
    ArrowRight: () => buttons[index]?.click(),
    ArrowLeft: goUp,
  }[event.key];
  if (action === undefined) return;
  event.preventDefault();
  action();
}
