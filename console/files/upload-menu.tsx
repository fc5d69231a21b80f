/** The toolbar's Upload menu: it opens the browser's file or folder picker, and sets the replica count of new files. */

import { signal } from "@preact/signals";
import type { Ref } from "preact";
import { useRef } from "preact/hooks";
import { MenuButton, type MenuGroups } from "../components/menu.tsx";
import { newFileReplicas } from "../state/transfers/deposits.ts";
import { pickedFiles } from "../state/transfers/dropped-files.ts";
import { startUpload } from "../state/transfers/start-upload.ts";
import { text } from "../text/text.ts";
import { ConfirmCold } from "./actions/confirm-cold.tsx";
import { useReplicaChoices } from "./use-replica-choices.ts";

/** The remotes on which the user has agreed to keep the only copy of new files, since the count was last chosen. */
const acceptedRemotes = signal<readonly string[]>([]);

export function UploadMenu({ folder }: { readonly folder: string }) {
  const files = useRef<HTMLInputElement>(null);
  const folders = useRef<HTMLInputElement>(null);
  const { files: strings, toolbar } = text.value;
  const chosen = newFileReplicas.value;
  const { max } = useReplicaChoices([folder]);
  // The choice applies to later uploads into any folder, so the question covers all of them.
  const { remotes } = useReplicaChoices([""]);
  const unaccepted = chosen === 1 ? remotes.filter((remote) => !acceptedRemotes.value.includes(remote)) : [];
  // Keep the chosen count in the menu even if the cluster has shrunk below it.
  const counts = Array.from({ length: Math.max(max, chosen ?? 0) }, (_, index) => index + 1);
  const groups: MenuGroups = [
    [
      { label: strings.deposit, icon: "file", key: "u", run: () => files.current?.click() },
      { label: strings.depositFolder, icon: "folder", run: () => folders.current?.click() },
    ],
    {
      heading: strings.newFileReplicas,
      items: [undefined, ...counts].map((replicas) => ({
        label: replicas === undefined ? strings.defaultReplicas : strings.count(replicas),
        isChecked: replicas === chosen,
        run: () => {
          newFileReplicas.value = replicas;
          acceptedRemotes.value = [];
        },
      })),
    },
  ];
  const label = chosen === undefined ? toolbar.upload : `${toolbar.upload} (${strings.count(chosen)})`;
  return (
    <>
      <MenuButton label={label} icon="upload" class="primary" groups={groups} />
      <Picker input={files} label={strings.deposit} folder={folder} />
      <Picker input={folders} label={strings.depositFolder} folder={folder} isFolder />
      {unaccepted.length > 0 && (
        <ConfirmCold
          remotes={unaccepted}
          note={text.value.file.cold.uploads}
          onConfirm={async () => {
            acceptedRemotes.value = [...acceptedRemotes.value, ...unaccepted];
          }}
          onClose={() => {
            if (unaccepted.some((remote) => !acceptedRemotes.value.includes(remote))) newFileReplicas.value = undefined;
          }}
        />
      )}
    </>
  );
}

interface PickerProps {
  readonly input: Ref<HTMLInputElement>;
  readonly label: string;
  /** The destination folder. */
  readonly folder: string;
  readonly isFolder?: boolean;
}

export function Picker({ input, label, folder, isFolder = false }: PickerProps) {
  return (
    <input
      ref={input}
      type="file"
      hidden
      multiple
      aria-label={label}
      {...(isFolder ? { webkitdirectory: true } : { "data-key": "u" })}
      onChange={({ currentTarget }) => {
        void startUpload(pickedFiles(currentTarget.files ?? new DataTransfer().files), folder);
        currentTarget.value = ""; // so that the same files can be picked again
      }}
    />
  );
}
