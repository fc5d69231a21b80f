/** The panel with all settings of one folder. Each row shows what applies and where it comes from, and opens a form. */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { isBucketName } from "../../client/base/bucket-names.ts";
import { removalOf, ruleFor } from "../../client/display/folder-rules.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { publicPartOf } from "../../client/display/public-parts.ts";
import type { AllRules } from "../../client/rules-wire.ts";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { PublishForm } from "../files/actions/publish-dialog.tsx";
import { list, period } from "../format.ts";
import { may } from "../state/access/own-key.ts";
import { publicFolders } from "../state/files/public-folders.ts";
import { readSettings, rules } from "../state/rules/rules.ts";
import {
  effectiveRules,
  exceptionsIn,
  isLockable,
  ownKinds,
  type SettingKind,
  settingKinds,
} from "../state/rules/settings.ts";
import { client, owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { BucketSettings } from "./bucket-settings.tsx";
import { ChangeForm } from "./change-form.tsx";
import { describePublic, describeSource, describeValue, folderName, publicSourceOf } from "./describe.ts";
import { FilteredRules } from "./filtered-rules.tsx";
import { SettingEditor } from "./setting-editor.tsx";
import { Row } from "./setting-row.tsx";

const maxExceptionsShown = 3;

interface SettingsProps {
  /** Empty for all files. It ends with `/`, unless it is the prefix of an S3 lifecycle rule. */
  readonly folder: string;
  /** The setting whose form is open at first. */
  readonly initial?: SettingKind;
  readonly onClose: () => void;
}

export function SettingsDialog({ folder, initial, onClose }: SettingsProps) {
  const { data: remotes, error } = useQuery(owner.value ?? "", async (signal) => {
    await readSettings(signal);
    // A node that reports no `canChange` is from before remotes.
    return rules.peek()?.canChange === undefined ? [] : await client.peek()?.rules.remotes({ signal });
  });
  const { rules: strings, loading, close } = text.value;
  return (
    <Dialog title={strings.settingsOf(folderName(folder))} onClose={onClose}>
      <div class="settings">
        <ErrorMessage error={error} />
        {remotes === undefined && error === undefined && <p role="status">{loading}</p>}
        {remotes !== undefined && rules.value !== undefined && (
          <Settings all={rules.value} folder={folder} remotes={remotes} initial={initial} />
        )}
        <div class="dialog-actions">
          <Button onClick={onClose}>{close}</Button>
        </div>
      </div>
    </Dialog>
  );
}

interface PanelProps {
  readonly all: AllRules;
  readonly folder: string;
  readonly remotes: readonly string[];
  readonly initial: SettingKind | undefined;
}

function Settings({ all, folder, remotes, initial }: PanelProps) {
  const { folders } = all;
  const canChange = all.canChange && may("configure", folder);
  const [open, setOpen] = useState<string | undefined>(canChange === false ? undefined : initial);
  const strings = text.value.rules;
  const effective = effectiveRules(folders, folder);
  const own = ownKinds(folders, folder);
  const resettable = own.filter((kind) => kind !== "encryption");
  const intro = useRef<HTMLParagraphElement>(null);
  // A reset removes its own row, which had the focus.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) intro.current?.focus();
  }, [resettable.length]);
  const sourceOf = (kind: SettingKind) => {
    const source = ruleFor(folders, folder, kind)?.folder;
    const isImplied = source === folder && kind !== "lock" && !own.includes(kind);
    return isImplied ? strings.sources.versioning : describeSource(folder, source);
  };
  const trashDays = folders.find((each) => each.folder === folder)?.trashDays;
  const trashNote = (kind: SettingKind) =>
    kind === "keepVersionsDays" && trashDays ? strings.trash(period(trashDays)) : undefined;
  const disclosure = (id: string) => ({
    isOpen: open === id,
    onToggle: (isOpen: boolean) => setOpen(isOpen ? id : undefined),
  });
  const obstacleTo = (kind: SettingKind) => {
    if (kind === "remote" && remotes.length === 0) return strings.noRemotes;
    return kind === "lock" && !isLockable(folder) ? strings.lockTopLevel : undefined;
  };
  // An older node reports no locks, so their absence means nothing.
  const kinds = settingKinds.filter((kind) => kind !== "lock" || canChange !== undefined);
  return (
    <>
      <p ref={intro} tabIndex={-1} class={canChange === false ? "read-only" : "dim"}>
        {canChange === false ? strings.readOnly : strings.scope}
      </p>
      {kinds.map((kind) => (
        <Row
          key={kind}
          title={strings.kinds[kind].title}
          value={describeValue(effective, kind)}
          notes={[
            sourceOf(kind),
            trashNote(kind),
            describeExceptions(exceptionsIn(folders, folder, kind), folder),
            obstacleTo(kind),
          ]}
          action={canChange === false || obstacleTo(kind) !== undefined ? undefined : strings.change}
          {...disclosure(kind)}
        >
          {(close) => <SettingEditor {...{ folders, folder, kind, remotes }} onClose={close} />}
        </Row>
      ))}
      <Row
        title={strings.publicAccess}
        value={describePublic(folder)}
        notes={publicNotes(folder)}
        action={canChange === false || !folder.endsWith("/") ? undefined : strings.change}
        {...disclosure("public")}
      >
        {(close) => <PublishForm folder={folder} onClose={close} />}
      </Row>
      {folder.endsWith("/") && isBucketName(folder.slice(0, -1)) && (
        <BucketSettings name={folder.slice(0, -1)} disclosure={disclosure} />
      )}
      {canChange !== false && resettable.length > 0 && (
        <Row
          title={strings.ownRules}
          value={list(resettable.map((kind) => strings.kinds[kind].title))}
          notes={[]}
          action={strings.reset}
          {...disclosure("reset")}
        >
          {(close) => (
            <ChangeForm folders={folders} edit={removalOf(folders, folder, resettable)} onClose={close}>
              <p class="dim">{strings.resetHelp}</p>
            </ChangeForm>
          )}
        </Row>
      )}
      <FilteredRules folders={folders} folder={folder} />
    </>
  );
}

function describeExceptions(inner: readonly string[], folder: string): string | undefined {
  if (inner.length === 0) return undefined;
  const { except, others } = text.value.rules;
  const names = inner.slice(0, maxExceptionsShown).map((name) => escapeUnprintable(name.slice(folder.length)));
  return except(list(inner.length > names.length ? [...names, others(inner.length - names.length)] : names));
}

function publicNotes(folder: string): readonly (string | undefined)[] {
  const published = (publicFolders.value ?? []).filter((each) => publicPartOf(each, folder) !== undefined);
  const inner = published.map((each) => each.folder).filter((name) => !folder.startsWith(name));
  return [describeSource(folder, publicSourceOf(folder)), describeExceptions(inner, folder)];
}
