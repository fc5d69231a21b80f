/**
 * The toolbar of the Files page: breadcrumbs, search, deleted files, publishing, the replica count for new files, and
 * the upload buttons.
 */

import { useRef, useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { maxReplicas } from "../state/cluster.ts";
import { search } from "../state/files/listing.ts";
import { publicCoverage } from "../state/files/public-folders.ts";
import { filesLink } from "../state/route.ts";
import { depositFiles, newFileReplicas } from "../state/transfers/deposits.ts";
import { pickedFiles } from "../state/transfers/dropped-files.ts";
import { text } from "../text/text.ts";
import { DeletedFiles } from "./actions/deleted-files.tsx";
import { PublishDialog } from "./actions/publish-dialog.tsx";

export function Toolbar({ folder }: { readonly folder: string }) {
  const [isOpen, setOpen] = useState(false);
  const { files: strings } = text.value;
  return (
    <div class="toolbar">
      <Breadcrumbs folder={folder} />
      <input
        type="search"
        class="filter"
        data-key="/"
        aria-label={strings.search}
        placeholder={strings.search}
        value={search.value}
        onInput={({ currentTarget }) => {
          search.value = currentTarget.value;
        }}
      />
      <button type="button" class="button quiet" onClick={() => setOpen(true)}>
        {text.value.deleted.open}
      </button>
      {isOpen && <DeletedFiles folder={folder} onClose={() => setOpen(false)} />}
      {folder !== "" && <PublishButton key={folder} folder={folder} />}
      <ReplicaCountSelect />
      <FilePicker label={strings.depositFolder} folder={folder} isFolder />
      <FilePicker label={strings.deposit} folder={folder} />
    </div>
  );
}

/** Shows whether the folder is public, and opens the publish dialog. */
function PublishButton({ folder }: { readonly folder: string }) {
  const [isOpen, setOpen] = useState(false);
  const { open, badges } = text.value.publish;
  const part = publicCoverage(folder);
  return (
    <>
      <button type="button" class="button quiet" onClick={() => setOpen(true)}>
        {part === undefined ? open : badges[part]}
      </button>
      {isOpen && <PublishDialog folder={folder} onClose={() => setOpen(false)} />}
    </>
  );
}

function Breadcrumbs({ folder }: { readonly folder: string }) {
  const { files: strings } = text.value;
  const parts = folder.split("/").slice(0, -1);
  return (
    <nav class="path" aria-label={strings.path}>
      <h1>
        <a href={filesLink("")} aria-current={folder === "" ? "location" : undefined}>
          {strings.root}
        </a>
        {parts.map((part, index) => {
          const link = `${parts.slice(0, index + 1).join("/")}/`;
          return (
            <span key={link}>
              <span class="dim"> / </span>
              <a href={filesLink(link)} aria-current={link === folder ? "location" : undefined}>
                {escapeUnprintable(part)}
              </a>
            </span>
          );
        })}
      </h1>
    </nav>
  );
}

function ReplicaCountSelect() {
  const { files: strings } = text.value;
  // Keep the selected count in the list even if the cluster has shrunk below it.
  const max = Math.max(maxReplicas.value, newFileReplicas.value ?? 0);
  return (
    <select
      aria-label={strings.newFileReplicas}
      value={newFileReplicas.value ?? ""}
      onChange={({ currentTarget: { value } }) => {
        newFileReplicas.value = value === "" ? undefined : Number(value);
      }}
    >
      <option value="">{strings.defaultReplicas}</option>
      {Array.from({ length: max }, (_, index) => (
        <option key={index} value={index + 1}>
          {strings.count(index + 1)}
        </option>
      ))}
    </select>
  );
}

interface FilePickerProps {
  readonly label: string;
  /** The destination folder. */
  readonly folder: string;
  readonly isFolder?: boolean;
}

/** A button that opens the browser's file picker. */
function FilePicker({ label, folder, isFolder = false }: FilePickerProps) {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <button
        type="button"
        class={isFolder ? "button" : "button primary"}
        data-key={isFolder ? undefined : "u"}
        onClick={() => input.current?.click()}
      >
        {label}
      </button>
      <input
        ref={input}
        type="file"
        hidden
        multiple
        aria-label={label}
        {...(isFolder ? { webkitdirectory: true } : {})}
        onChange={({ currentTarget }) => {
          depositFiles(pickedFiles(currentTarget.files ?? new DataTransfer().files), folder);
          currentTarget.value = ""; // so that the same files can be picked again
        }}
      />
    </>
  );
}
