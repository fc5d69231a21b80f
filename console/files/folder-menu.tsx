/** The toolbar's menu of what applies to the open folder as a whole, and the badge of a public folder. */

import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { MenuButton, type MenuGroups } from "../components/menu.tsx";
import { LinkDialog } from "../links/link-dialog.tsx";
import { startTimeTravel } from "../past/time-picker.tsx";
import { SettingsDialog } from "../rules/settings-dialog.tsx";
import { may, mayLink, mayReadVersions } from "../state/access/own-key.ts";
import { mayWithin } from "../state/files/own-folders.ts";
import { publicCoverage } from "../state/files/public-folders.ts";
import { navigate, trashLink } from "../state/route.ts";
import { downloadFolder, isZipRunning } from "../state/transfers/zip-download.ts";
import { text } from "../text/text.ts";
import { commandsFor } from "./actions/commands.ts";
import { PublishDialog } from "./actions/publish-dialog.tsx";

type FolderDialog = "settings" | "publish" | "view" | "upload";

const linkItems = [
  { kind: "view", icon: "link" },
  { kind: "upload", icon: "upload" },
] as const;

export function FolderMenu({ folder }: { readonly folder: string }) {
  const [dialog, setDialog] = useState<FolderDialog>();
  const { toolbar: strings, publish } = text.value;
  const close = () => setDialog(undefined);
  const groups: MenuGroups = [
    commandsFor([]).map(({ label, icon, key, run }) => ({ label: label(text.value), icon, key, run: () => run([]) })),
    linkItems
      .filter(({ kind }) => mayLink(kind, folder))
      .map(({ kind, icon }) => ({ label: text.value.folderLinks[kind].open, icon, run: () => setDialog(kind) })),
    [
      { label: text.value.rules.settings, icon: "settings", run: () => setDialog("settings") },
      ...(may("configure", folder)
        ? [{ label: publish.open, icon: "globe" as const, isDisabled: folder === "", run: () => setDialog("publish") }]
        : []),
    ],
    mayReadVersions(folder)
      ? [
          { label: strings.trash, icon: "trash", run: () => navigate(trashLink(folder)) },
          { label: text.value.past.title, icon: "history", run: () => void startTimeTravel(folder) },
        ]
      : [],
    [
      {
        label: strings.download,
        icon: "download",
        isDisabled: isZipRunning.value || !mayWithin("get", folder),
        run: () => void downloadFolder(folder),
      },
    ],
  ];
  return (
    <>
      <MenuButton label={strings.folder} icon="more" groups={groups} />
      {dialog === "settings" && <SettingsDialog folder={folder} onClose={close} />}
      {(dialog === "view" || dialog === "upload") && <LinkDialog kind={dialog} folder={folder} onClose={close} />}
      {dialog === "publish" && <PublishDialog folder={folder} onClose={close} />}
    </>
  );
}

/** Says that the folder is public, which must be visible without opening a menu. With the right to publish, it opens that dialog. */
export function PublicBadge({ folder }: { readonly folder: string }) {
  const [isOpen, setOpen] = useState(false);
  const coverage = folder === "" ? undefined : publicCoverage(folder);
  const label = coverage === undefined ? undefined : text.value.publish.badges[coverage];
  return (
    <>
      {label !== undefined && (
        <Button
          class="quiet public-badge"
          aria-label={label}
          disabled={!may("configure", folder)}
          onClick={() => setOpen(true)}
        >
          <Icon name="globe" />
          <span class="caption">{label}</span>
        </Button>
      )}
      {isOpen && <PublishDialog folder={folder} onClose={() => setOpen(false)} />}
    </>
  );
}
