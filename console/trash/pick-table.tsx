/** The table of the trash and of time travel: files and folders, each with a checkbox, a link and further columns. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { Button } from "../components/button.tsx";
import { FileIcon } from "../files/list/file-icon.tsx";
import { isUnfocused } from "../state/shortcuts.ts";
import { text } from "../text/text.ts";

interface Named {
  readonly name: string;
  /** Stands for the row in `picked` and `onOpen`, if several rows can have one name. */
  readonly id?: string;
}

const idOf = ({ id, name }: Named): string => id ?? name;

export interface Column<Row> {
  readonly title: string;
  /** `size` is aligned to the right. `size` and `time` are left out on a phone. */
  readonly kind: "size" | "time" | "who" | "state";
  readonly cell: (row: Row) => ComponentChildren;
}

interface PickTableProps<Row> {
  readonly label: string;
  /** The label of the checkbox for all rows, if the page has another such table. */
  readonly allLabel?: string;
  /** Names are shown relative to this folder. */
  readonly folder: string;
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  /** Undefined if the row has nothing to open. */
  readonly linkOf: (row: Row) => string | undefined;
  /** Opens a file in place of following its link, which would leave the folder, the search and the selection. */
  readonly onOpen: (name: string) => void;
  readonly isPickable?: (row: Row) => boolean;
  readonly picked: ReadonlySet<string>;
  readonly onPick: (names: ReadonlySet<string>) => void;
}

const rowsPerStep = 200;

export function PickTable<Row extends Named>(props: PickTableProps<Row>) {
  const { label, folder, rows, columns, linkOf, onOpen, isPickable = () => true, picked, onPick } = props;
  const [shown, setShown] = useState(rowsPerStep);
  const table = useRef<HTMLTableElement>(null);
  useLayoutEffect(() => {
    const enter = (event: KeyboardEvent) => {
      if (event.key !== "ArrowDown" || !isUnfocused()) return;
      event.preventDefault();
      table.current?.querySelector<HTMLElement>("tbody :is(input, a)")?.focus();
    };
    document.addEventListener("keydown", enter);
    return () => document.removeEventListener("keydown", enter);
  }, []);
  const { files, selection } = text.value;
  const pickable = rows.filter(isPickable).map(idOf);
  const toggle = (name: string) =>
    onPick(new Set(picked.has(name) ? [...picked].filter((other) => other !== name) : [...picked, name]));
  const open = (event: MouseEvent, row: Row) => {
    if (row.name.endsWith("/") || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    onOpen(idOf(row));
  };
  return (
    <>
      <table ref={table} class="pick-table" aria-label={label} onKeyDown={moveFocus}>
        <thead>
          <tr>
            <td class="tick">
              <input
                type="checkbox"
                aria-label={props.allLabel ?? selection.all}
                disabled={pickable.length === 0}
                checked={pickable.length > 0 && pickable.every((name) => picked.has(name))}
                onChange={({ currentTarget }) => onPick(new Set(currentTarget.checked ? pickable : []))}
              />
            </td>
            <th scope="col">{files.columns.name}</th>
            {columns.map(({ title, kind }) => (
              <th key={title} scope="col" class={kind}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, shown).map((row) => {
            const [path, link] = [escapeUnprintable(row.name.slice(folder.length) || row.name), linkOf(row)];
            return (
              <tr key={idOf(row)} class={picked.has(idOf(row)) ? "picked" : undefined}>
                <td class="tick">
                  {isPickable(row) && (
                    <input
                      type="checkbox"
                      aria-label={selection.selectOne(path)}
                      checked={picked.has(idOf(row))}
                      onChange={() => toggle(idOf(row))}
                    />
                  )}
                </td>
                <th scope="row">
                  <span class="entry">
                    <FileIcon name={row.name} />
                    {link === undefined ? (
                      <bdi class="dim">{path}</bdi>
                    ) : (
                      <a href={link} onClick={(event) => open(event, row)}>
                        {path}
                      </a>
                    )}
                  </span>
                </th>
                {columns.map(({ title, kind, cell }) => (
                  <td key={title} class={kind}>
                    {cell(row)}
                  </td>
                ))}
              </tr>
            );
          })}
        </tbody>
      </table>
      {rows.length > shown && (
        <Button class="pick-more" onClick={() => setShown(shown + rowsPerStep)}>
          {text.value.versions.more(rows.length - shown)}
        </Button>
      )}
    </>
  );
}

/** The up and down arrow keys go to the nearest checkbox or link in the same column. */
function moveFocus(event: KeyboardEvent & { readonly currentTarget: HTMLTableElement }): void {
  const { key, target, currentTarget } = event;
  if ((key !== "ArrowDown" && key !== "ArrowUp") || !(target instanceof HTMLElement)) return;
  const column = [...currentTarget.querySelectorAll<HTMLElement>(target.localName)];
  column[column.indexOf(target) + (key === "ArrowDown" ? 1 : -1)]?.focus();
  event.preventDefault();
}
